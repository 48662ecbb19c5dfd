/**
 * Judges the properties of one network over its whole soak, and counts its work.
 *
 * The journals are streamed, so memory holds only what the properties themselves remember.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { endedKind } from '../../faults/calls/plan.ts';
import { Evaluation } from '../../judge/evaluate.ts';
import { TraceWriter } from '../../judge/trace.ts';
import type { Finding } from '../../judge/verdict.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Observation } from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import { journaledNodes, type JournalEnded, type PlacedEntry } from '../../live/node/storage/merged-journals.ts';
import { castOf } from '../../live/service/network/live-network.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { evaluationOptions } from '../../scenario/properties/evaluation-options.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { CallTally } from '../call-tally.ts';
import { nodesFolder } from '../folder/place.ts';
import { callJournalIn, journalsWithCalls } from '../live/call-journal.ts';
import type { InjectorEvent } from '../live/fault-injection/fault-injector.ts';
import { castingAgain } from '../live/replay-live.ts';
import { ToldRun } from '../live/told-run.ts';
import { loadAgain } from '../stored-scenario.ts';
import { readInjected } from './soak-files.ts';
import { warmUpShare, windowCount } from './trend.ts';

/** Work is counted in this many equal parts of a soak. The warm-up and each window consist of whole parts. */
export const workParts = (3 * windowCount) / (1 - warmUpShare);

/** How often one kind of observation came. Times count from the beginning of the soak. */
export class WorkTally {
  readonly kind: string;
  readonly counts: number[] = Array.from({ length: workParts }, () => 0);
  readonly #durationUs: Micros;
  #lastAt: Micros = 0;
  #gap = { from: 0, us: 0 };

  constructor(kind: string, durationUs: Micros) {
    this.kind = kind;
    this.#durationUs = durationUs;
  }

  add(at: Micros): void {
    this.counts[Math.min(workParts - 1, Math.floor((at * workParts) / Math.max(1, this.#durationUs)))]! += 1;
    this.#gap = this.#gapUntil(at);
    this.#lastAt = at;
  }

  #gapUntil(at: Micros): { from: Micros; us: Micros } {
    return at - this.#lastAt > this.#gap.us ? { from: this.#lastAt, us: at - this.#lastAt } : this.#gap;
  }

  /** The longest time without it, which may last to the end. */
  get longestGap(): { readonly from: Micros; readonly us: Micros } {
    return this.#gapUntil(this.#durationUs);
  }
}

export interface NetworkHistory {
  readonly scenario: ResolvedScenario;
  readonly findings: readonly Finding[];
  readonly work: readonly WorkTally[];
  /** Ids of the drawn faults that changed something. */
  readonly hitFaults: readonly string[];
  readonly kills: number;
  readonly observations: number;
  readonly exercised: number;
  /** Nodes that may fall silent: they finished, or the scenario's own faults killed or paused them. */
  readonly excused: ReadonlySet<string>;
  /** Says which journals are missing or damaged. They may have held a violation. */
  readonly unread: readonly string[];
}

export interface HistoryRequest {
  readonly folder: string;
  readonly work: readonly string[];
  readonly begunAt: Micros;
  readonly durationUs: Micros;
  /** Whether the network ran to the planned end, so that what never happened counts against it. */
  readonly complete: boolean;
  readonly systems: readonly SystemDefinition[];
  readonly dataFolder: string | undefined;
}

/** Throws `FolderRefused` or `JournalRefused`. */
export async function readHistory(request: HistoryRequest): Promise<NetworkHistory> {
  const { folder, begunAt, durationUs, complete } = request;
  const stored = await loadAgain({ path: folder }, request.systems, request.dataFolder);
  const { scenario, registry } = stored;
  const cast = castOf(await castingAgain({ path: folder }, stored));
  const options = evaluationOptions(scenario, registry);
  const evaluation = new Evaluation(options);
  const work = new Map(request.work.map((kind) => [kind, new WorkTally(kind, durationUs)]));
  const calls = scenario.calls && new CallTally(scenario.calls, scenario.expect);
  let sequence = 0;
  const observe = (observation: Observation): void => {
    // The journals of a soak have no inputs, which would number the observations.
    evaluation.observe({ ...observation, sequence: (sequence += 1) });
    calls?.observe(observation);
    if (isWork(observation)) work.get(observation.kind)?.add(Math.max(0, observation.at - begunAt));
  };
  const header = { scenario: scenario.name, seed: scenario.seed, nodes: [...cast.keys()], data: {} };
  const trace = new TraceWriter({ header, sha256: sha256Node });
  // Journals that are still being written agree with each other only up to a common time.
  const endAt = begunAt + durationUs;
  const events: InjectorEvent[] = [];
  for await (const event of readInjected(folder, header.nodes)) if (event.at <= endAt) events.push(event);
  const own = new Set(scenario.faults.filter(({ drawn }) => !drawn).map(({ id }) => id));
  const struck = events.filter((event) => event.kind === 'hit' && own.has(event.fault)).map(({ node }) => node);
  const notes: JournalNotes = { excused: new Set(struck), unread: [] };
  new ToldRun({ trace, observe, watches: (kind) => evaluation.watches(kind) }, cast).tell(
    entriesUntil(endAt, join(folder, nodesFolder), header.nodes, notes),
    events,
  );
  if (calls !== undefined) {
    if (!existsSync(callJournalIn(join(folder, nodesFolder)))) notes.unread.push('the calls have no journal');
    const worldOrigin = { sequence, at: endAt, node: '', role: '', honest: true };
    evaluation.observe({ ...worldOrigin, kind: 'world-operations-counted', data: calls.counts() });
  }
  const callViolations =
    calls === undefined ? [] : [...calls.broken, ...(complete ? calls.missing(endAt, sequence) : [])];
  const { findings, faultHits, unexercised } = evaluation.finish({
    sequence,
    at: endAt,
    complete,
    because: 'the soak was over',
  });
  const names = new Set(
    [...options.invariants, ...options.expectations.map(({ property }) => property)].map(({ name }) => name),
  );
  return {
    scenario,
    ...notes,
    findings: [...findings, ...callViolations].map((finding) => ({
      ...finding,
      at: Math.max(0, finding.at - begunAt),
    })),
    work: [...work.values()],
    hitFaults: scenario.faults.filter(({ id, drawn }) => drawn && faultHits[id]! > 0).map(({ id }) => id),
    kills: events.filter(({ kind }) => kind === 'killed').length,
    observations: sequence,
    exercised: names.size - unexercised.length,
  };
}

/** A network that only declines calls, or lets them time out, does no work. */
const isWork = ({ honest, kind, data }: Observation): boolean =>
  honest && (kind !== endedKind || data['outcome'] === 'answered');

interface JournalNotes {
  readonly excused: Set<string>;
  readonly unread: string[];
}

/** Reads to the end, so that every file is closed. Adds to the notes. */
function* entriesUntil(
  endAt: Micros,
  place: string,
  nodes: readonly NodeId[],
  { excused, unread }: JournalNotes,
): Generator<PlacedEntry> {
  const stranger = orRefuse('read', place, () => journaledNodes(place)).find((node) => !nodes.includes(node));
  if (stranger !== undefined) {
    throw new FolderRefused(`${place} holds ${stranger}, which is not a node of its scenario`, place);
  }
  const missing = new Set(nodes);
  const ended: JournalEnded = (_node, _incarnation, { isDamaged, torn }) => {
    if (isDamaged === true) unread.push(torn);
  };
  for (const placed of journalsWithCalls(place, ended)) {
    const { node, entry } = placed;
    if (entry.entry === 'life') missing.delete(node);
    if (entry.at > endAt) continue;
    if (entry.entry === 'end' && entry.how === 'finished') excused.add(node);
    yield placed;
  }
  unread.push(...[...missing].map((node) => `${node} has no journal`));
}
