/**
 * Decides which steps of a run an explanation needs in detail.
 *
 * The answer depends on the failure and its causal past, which are known only after the run. The folder of a stored run
 * has both, so this *focus* can be predicted from the folder. A prediction is never trusted: explain.ts compares it
 * with the focus that its own execution gives.
 */
import { join } from 'node:path';
import type { Finding } from '../../judge/verdict.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { EventReader } from '../../run/folder/event-reader.ts';
import { runFiles } from '../../run/folder/place.ts';
import { openRunFile } from '../../run/folder/trace-files.ts';
import { recovers } from '../../scenario/properties/ready-properties.ts';
import { builtInName } from '../../scenario/roles/beside-own.ts';
import { causalPast, directCauses, type CausalPast } from './causal-past.ts';
import { chainMax } from './causal-slice.ts';
import { StepLog } from './step-log.ts';

/** The steps that led to a forbidden event. Null if a required event did not happen: then any step may matter. */
export type Focus = {
  /** The steps that the finding names, in order. */
  readonly facts: readonly number[];
  readonly past: CausalPast;
  /** The facts and the chains of their direct causes. */
  readonly wanted: ReadonlySet<number>;
} | null;

/**
 * Whether the failure is that something did not happen. A failure of `recovers` without a fact is a lack of progress.
 */
const isAbsence = (finding: Finding): boolean =>
  finding.class === 'stalled' ||
  finding.class === 'vacuous' ||
  (isRecoveryFinding(finding) && finding.facts.length === 0);

/** Whether a finding comes from the ready property `recovers`. */
export const isRecoveryFinding = ({ property }: Finding): boolean =>
  property === recovers.phrase || property === builtInName(recovers.phrase);

/** The steps to keep in detail for a finding. Null if it names no step, as when something failed to happen. */
export function focusOf(log: StepLog, finding: Finding): Focus {
  const facts = isAbsence(finding) ? [] : factSteps(log, finding);
  if (facts.length === 0) return null;
  const chain = facts.flatMap((fact) => [...directCauses(log, log.step(fact)!, chainMax)]);
  return { facts, past: causalPast(log, facts), wanted: new Set([...facts, ...chain.map(({ sequence }) => sequence)]) };
}

/** The steps that a finding names: the steps of its facts or, without facts, the step at which it was detected. */
function factSteps(log: StepLog, { facts, event, node }: Finding): number[] {
  const factPlaces = facts.map((fact) => ({ event: fact.sequence, node: fact.node }));
  const places = factPlaces.length > 0 ? factPlaces : [{ event, node }];
  const steps = places.map((place) =>
    log.lastUpTo(place.event, parseNodeId(place.node) === undefined ? undefined : place.node),
  );
  return [...new Set(steps.flatMap((step) => (step === undefined ? [] : [step.sequence])))].sort((a, b) => a - b);
}

/** The focus according to the list of events in a run folder. It is also null if that list cannot be read. */
export function predictedFocus(folder: string, finding: Finding): Focus {
  if (isAbsence(finding)) return null;
  let events: EventReader | undefined;
  try {
    events = new EventReader(openRunFile(join(folder, runFiles.events)));
    const log = new StepLog();
    let latest = -1;
    for (let place = 0; place < events.length; place += 1) {
      const { sequence, at, node, kind, origin, cause } = events.at(place);
      if (origin === 'lost') continue;
      if (!(sequence > latest)) return null;
      latest = sequence;
      log.add(
        sequence,
        at,
        node,
        kind,
        origin === 'world' || cause === null ? 'none' : origin === 'start' ? 'life' : origin,
        cause,
      );
    }
    return focusOf(log, finding);
  } catch (error) {
    if (error instanceof FolderRefused) return null;
    throw error;
  } finally {
    events?.close();
  }
}
