/**
 * A system of real roles whose network is an intruder after Dolev and Yao, as a Model of the checker. See
 * docs/guides/checking.md.
 */
import { propertiesOf } from '../actors/actor-model.ts';
import { CheckRefused } from '../actors/refused.ts';
import type { CheckedState } from '../actors/state-layout.ts';
import type { Model } from '../model.ts';
import { scenarioOfAttack } from './attack-scenario.ts';
import { IntrudedStates, type IntruderAction } from './states.ts';
import { describeAttack, textOfAction } from './story.ts';
import { assumptionsOf, withDefaults, type IntrudedSystem } from './system.ts';

export type IntruderModel = Omit<Model<CheckedState, IntruderAction>, 'name' | 'about'>;

/** The leaked nodes are a bit set. */
const nodesMax = 16;

/**
 * The model of some nodes whose network is an intruder, for the `build` of `defineModel`. The intruder reads, replays
 * and forges messages, but breaks no cryptography. Throws `CheckRefused` for nodes that it cannot attack.
 *
 * @example
 * ```ts
 * import { agreement, honestPeersAgree, secret, type RoleDefinition } from 'orrery';
 * import { intruderModel, nodesOf } from 'orrery/checker';
 *
 * export const attackOn = (party: RoleDefinition) =>
 *   intruderModel({
 *     nodes: nodesOf([{ role: party, count: 3 }]),
 *     intruder: { messages: 6, insiders: ['party-02'] },
 *     properties: [secret, agreement, honestPeersAgree],
 *   });
 * ```
 */
export function intruderModel(declared: IntrudedSystem): IntruderModel {
  refuseUnfit(declared);
  const states = new IntrudedStates(declared);
  refuseKeyless(states);
  return {
    assumptions: assumptionsOf(declared),
    immutable: true,
    init: () => states.first(),
    actions: (state) => states.actions(state),
    next: (state, action) => states.next(state, action),
    properties: propertiesOf(states.actors),
    fingerprint: (state, words) => {
      for (const word of state) words.word(word);
    },
    restore: (words) => new Int32Array(states.width).map(() => words.word()),
    actionText: (action) => textOfAction(states, action),
    describe: (state) => describeAttack(states, state),
    scenarioOf: (path, property, modelImport) => scenarioOfAttack(states, declared, path, property, modelImport),
  };
}

function refuseUnfit({ nodes, intruder }: IntrudedSystem): void {
  const ids = nodes.map(({ id }) => id);
  if (ids.length < 2 || ids.length > nodesMax) {
    throw new CheckRefused(`a system with an intruder has 2 to ${nodesMax} nodes, and this one has ${ids.length}`);
  }
  const powers = withDefaults(intruder);
  for (const name of ['messages', 'refusals', 'ownValues', 'leaks'] as const) {
    if (Number.isInteger(powers[name]) && powers[name] >= 0 && powers[name] <= 1_000) continue;
    throw new CheckRefused(`intruder.${name} must be a whole number from 0 to 1000, and is ${powers[name]}`);
  }
  const unknown = powers.insiders.find((id) => !ids.includes(id));
  if (unknown !== undefined) {
    throw new CheckRefused(`the insider ${unknown} is not one of the nodes: ${ids.join(', ')}`);
  }
}

/** Without keys no peer counts as honest, and `secret` and `agreement` would hold for any protocol. */
function refuseKeyless(states: IntrudedStates): void {
  const { actors, staticKeys } = states;
  const needing = actors.promises.properties.find(({ watches }) => watches.includes('key-owned'));
  if (
    needing === undefined ||
    staticKeys.some((key) => key !== undefined) ||
    actors.failureIn(states.first()[0]!) !== ''
  ) {
    return;
  }
  throw new CheckRefused(`"${needing.name}" needs the keys of honest nodes: observe ownKey(key) when a node starts`);
}
