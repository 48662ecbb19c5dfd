/**
 * Embeds placement, which decides which server holds which layers (protocols/inference/placement), in the client and in
 * the server. A client has only a `Watch`: its view of which servers are alive, and what they offer. A server's
 * `Placement` adds the choice of its own layers.
 */
import type { Stamp, StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { InferenceOptions } from '../../protocols/inference/options.ts';
import { placementMessages, serverRole, type PlacementMessage } from '../../protocols/inference/placement/messages.ts';
import type { PlacementOptions } from '../../protocols/inference/placement/options.ts';
import { startPlacement, stepPlacement, type PlacementInput } from '../../protocols/inference/placement/placement.ts';
import { layerCostsOf } from '../../protocols/inference/placement/spans.ts';
import type { Placement } from '../../protocols/inference/placement/state.ts';
import {
  startWatch,
  stepWatch,
  type Stepped,
  type Watch,
  type WatchInput,
  type WatchSetup,
} from '../../protocols/inference/placement/view.ts';
import { settingsProblem } from '../../protocols/inference/placement/words.ts';
import type { InferencePart, InferenceStep } from './chart.ts';

type Configuration = {
  readonly inference: InferenceOptions;
  readonly placement: PlacementOptions;
  readonly known: Readonly<Record<string, readonly NodeId[]>>;
};

function setupOf({ self, config }: Pick<StartInput, 'self' | 'config'>): WatchSetup {
  const {
    inference: { manifest, cacheTokens },
    placement,
    known,
  } = config as Configuration;
  return {
    self,
    servers: known[serverRole] ?? [],
    manifest,
    options: placement,
    costs: layerCostsOf(manifest, cacheTokens),
  };
}

export const startClientPlacement = (input: StartInput): Watch => startWatch(setupOf(input));

export function startServerPlacement(input: StartInput): Placement {
  const {
    inference: { cacheTokens, holders, devicePolicy, verifyEvery },
    known,
  } = input.config as Configuration;
  return startPlacement({
    ...setupOf(input),
    incarnation: input.incarnation,
    clients: known['inference-client'] ?? [],
    devicePolicy,
    hasAllWeights: holders.includes(input.self),
    cacheTokens,
    // Clients that verify results need a second holder of each layer.
    needsTwo: verifyEvery !== null,
  });
}

export function whyServerUnfit(config: StartInput['config'], self: NodeId, memoryBytes: number | null): string | null {
  const { options, costs } = setupOf({ self, config });
  return settingsProblem(options, costs, self, memoryBytes);
}

/**
 * Makes a part of a role from `advance`, a pure step function of placement. The part passes it the messages of `kinds`,
 * the host's `events`, and the input `beat` at the start and whenever the state's `beatAt` has come.
 */
function createPlacementPart<State extends Watch, Input extends PlacementInput>(
  advance: (state: State, input: Input | WatchInput, now: Micros) => Stepped<State>,
  kinds: readonly string[],
  events: readonly Input['type'][],
): InferencePart<{ placement: State }> {
  const take = (step: InferenceStep<{ placement: State }>, input: Input | WatchInput): void => {
    const { state, commands } = advance(step.state.placement, input, step.mono);
    step.set({ placement: state });
    step.issue(...commands);
  };
  const hear = (
    step: InferenceStep<{ placement: State }>,
    { from, message }: Stamp & { from: NodeId; message: PlacementMessage },
  ): void => take(step, { type: 'message', from, message });
  const beat = (step: InferenceStep<{ placement: State }>): void => take(step, { type: 'beat' });
  return {
    on: {
      restored: beat,
      ...Object.fromEntries([...kinds.map((kind) => [kind, hear]), ...events.map((type) => [type, take])]),
    },
    dueAt: ({ placement }) => placement.beatAt,
    wake: beat,
  };
}

export const clientPlacement = createPlacementPart<Watch, WatchInput>(
  stepWatch,
  ['LayersOffered'],
  ['linkUp', 'linkDown'],
);

export const serverPlacement = createPlacementPart<Placement, PlacementInput>(
  stepPlacement,
  placementMessages.map(({ kind }) => kind),
  ['linkUp', 'linkDown', 'deviceRead', 'computed', 'computeFailed'],
);
