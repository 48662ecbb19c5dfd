/** Which nodes a selector such as `{ store: leader }` meant at some time. The trace does not say. */
import type { Selection } from '../faults/faults.ts';
import { snapshotsOfActor } from '../host/actor.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Micros } from '../kernel/time.ts';
import type { EventReader, StoredEvent } from '../run/folder/event-reader.ts';
import type { RunNode } from './api.ts';
import type { ShownRun } from './shown-run.ts';

function covers({ startUs, endUs }: { readonly startUs: Micros; readonly endUs: Micros }, atUs: Micros): boolean {
  return startUs <= atUs && atUs < endUs;
}

/** Answers from the recorded labels, without executing a role. Undefined for a state or tag of a chart. */
export function selectedByLabel(
  selection: Selection,
  nodes: readonly RunNode[],
  atUs: Micros,
): readonly NodeId[] | undefined {
  if (selection.kind === 'nodes') return selection.nodes;
  const spans = nodes
    .filter(({ role }) => role === selection.role)
    .flatMap(({ id, labels = [] }) => labels.map((span) => ({ ...span, id })))
    .filter(({ label }) => label === selection.state);
  return spans.length === 0 ? undefined : spans.filter((span) => covers(span, atUs)).map(({ id }) => id);
}

/** Answers from the nodes' charts after their last steps up to a time. Rejects with `FolderRefused`. */
export async function selectedByState(
  run: ShownRun,
  { role, state }: Extract<Selection, { kind: 'state' }>,
  nodes: readonly RunNode[],
  atUs: Micros,
): Promise<NodeId[]> {
  const states = await run.states();
  const living = nodes.filter((node) => node.role === role && node.lives.some((life) => covers(life, atUs)));
  const selected: NodeId[] = [];
  for (const event of latestInputs(run.events, living, atUs)) {
    const { after } = await states.at(event);
    const charts = after === undefined ? [] : snapshotsOfActor(after);
    const isIn = charts.some((chart) => chart.hasTag(state) || chart._nodes.some(({ key }) => key === state));
    if (isIn) selected.push(event.node);
  }
  return selected;
}

function* latestInputs(events: EventReader, nodes: readonly RunNode[], atUs: Micros): Generator<StoredEvent> {
  const missing = new Set(nodes.map(({ id }) => id));
  for (let place = events.firstFrom('at', atUs + 1) - 1; place >= 0 && missing.size > 0; place -= 1) {
    const event = events.at(place);
    if (event.origin !== 'lost' && missing.delete(event.node)) yield event;
  }
}
