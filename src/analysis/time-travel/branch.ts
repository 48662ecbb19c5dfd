/**
 * A branch of a run: its scenario with one more fault for each change.
 *
 * The branch is run from the beginning. Until the first change everything happens as it did, because every draw is
 * keyed by what it is about and a fault that has not begun draws nothing; `partingOf` verifies this. So a branch is a
 * run like any other, which can be replayed, explained and shrunk.
 */
import type { Fault, FaultEffect, Selection } from '../../faults/faults.ts';
import { freeId, plainName } from '../../faults/naming.ts';
import { faultKindOf } from '../../faults/registry.ts';
import { makeNodeId, type NodeId } from '../../kernel/ids.ts';
import { toSecondsText, type Micros } from '../../kernel/time.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';

/** One change; frames are named by their identities. */
export type Change =
  | { readonly kind: 'frame'; readonly frame: string; readonly verdict: 'drop' }
  | { readonly kind: 'frame'; readonly frame: string; readonly verdict: 'delay'; readonly delayUs: Micros }
  | { readonly kind: 'kill' | 'powerOff'; readonly node: NodeId; readonly restartAfterUs?: Micros }
  | { readonly kind: 'pause'; readonly node: NodeId; readonly forUs: Micros }
  | {
      readonly kind: 'slow link';
      readonly from: NodeId;
      readonly to: NodeId;
      readonly delayUs: Micros;
      readonly forUs?: Micros;
    }
  | { readonly kind: 'cut'; readonly nodes: readonly NodeId[]; readonly forUs?: Micros }
  | { readonly kind: 'reseed'; readonly salt: number };

/** The scenario with its changes; those that name no frame take place at `atUs`. */
export function changedScenario(
  scenario: ResolvedScenario,
  changes: readonly Change[],
  atUs: Micros,
): ResolvedScenario {
  const faults = [...scenario.faults];
  const reseed = [...scenario.reseed];
  for (const change of changes) {
    if (change.kind === 'reseed') {
      reseed.push({ atUs, salt: change.salt });
      continue;
    }
    const { name, effect } = effectOf(change, scenario);
    const trigger: Fault['trigger'] = { kind: 'time', atUs: faultKindOf(effect).fromStart === true ? 0 : atUs };
    faults.push({ id: freeId(name, new Set(faults.map(({ id }) => id))), trigger, effect, drawn: false });
  }
  return { ...scenario, faults, reseed };
}

const selectNodes = (...nodes: readonly NodeId[]): Selection => ({ kind: 'nodes', nodes });

const durationField = (forUs: Micros | undefined): { readonly forUs?: Micros } =>
  forUs === undefined ? {} : { forUs };

/** The name and effect of the fault that implements a change. */
function effectOf(
  change: Exclude<Change, { kind: 'reseed' }>,
  scenario: ResolvedScenario,
): { readonly name: string; readonly effect: FaultEffect } {
  switch (change.kind) {
    case 'frame':
      return { name: plainName(change), effect: change };
    case 'kill':
    case 'powerOff': {
      const { kind, node, restartAfterUs } = change;
      return {
        name: `branch-${node}`,
        effect: { kind, who: selectNodes(node), ...(restartAfterUs === undefined ? {} : { restartAfterUs }) },
      };
    }
    case 'pause':
      return {
        name: `branch-pause-${change.node}`,
        effect: { kind: 'pause', who: selectNodes(change.node), forUs: change.forUs },
      };
    case 'slow link': {
      const { from, to, delayUs, forUs } = change;
      return {
        name: `branch-late-${from}-${to}`,
        effect: {
          kind: 'link',
          from: selectNodes(from),
          to: selectNodes(to),
          link: { delayUs },
          ...durationField(forUs),
        },
      };
    }
    case 'cut': {
      const away = new Set(change.nodes);
      const rest = nodesOf(scenario).filter((node) => !away.has(node));
      return {
        name: 'branch-cut',
        effect: {
          kind: 'partition',
          sides: [selectNodes(...change.nodes), selectNodes(...rest)],
          ...durationField(change.forUs),
        },
      };
    }
  }
}

/** Every node of a scenario, role by role. */
export function nodesOf({ nodes }: ResolvedScenario): NodeId[] {
  return Object.entries(nodes).flatMap(([role, indices]) => indices.map((index) => makeNodeId(role, index)));
}

/** A change in words. */
export function changeWords(change: Change, atUs: Micros): string {
  const at = `from ${toSecondsText(atUs)} s on`;
  const until = 'forUs' in change && change.forUs !== undefined ? ` for ${toSecondsText(change.forUs)} s` : '';
  switch (change.kind) {
    case 'frame':
      return change.verdict === 'drop'
        ? `${change.frame} is lost`
        : `${change.frame} comes ${toSecondsText(change.delayUs)} s later`;
    case 'kill':
    case 'powerOff': {
      const back =
        change.restartAfterUs === undefined ? '' : `, and back after ${toSecondsText(change.restartAfterUs)} s`;
      return `${change.node} is ${change.kind === 'kill' ? 'killed' : 'without power'} ${at}${back}`;
    }
    case 'pause':
      return `${change.node} is paused ${at}${until}`;
    case 'slow link':
      return `frames from ${change.from} to ${change.to} take ${toSecondsText(change.delayUs)} s longer ${at}${until}`;
    case 'cut':
      return `${change.nodes.join(', ')} cut off from the others ${at}${until}`;
    case 'reseed':
      return `random draws are reseeded ${at}, with the salt ${change.salt}`;
  }
}
