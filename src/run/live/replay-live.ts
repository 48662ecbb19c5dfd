/**
 * Replays a live run. It cannot be executed again identically, but what its nodes did must follow from their inputs.
 *
 * The journals are folded in order of time (folded-run.ts) and compared with the run's own trace, which has every input
 * too, so that nothing can be missing at the end of a journal. The verdict is that of the run, unless something
 * differs: then it is `nondeterministic`, and the first difference is named.
 */
import { join } from 'node:path';
import { lateNodes } from '../../faults/members.ts';
import type { NodeSpecification } from '../../host/node.ts';
import { stopAtNextStep } from '../../host/step.ts';
import { firstDifferingPath, partAt, valueText } from '../../judge/first-difference.ts';
import { TraceRefused } from '../../judge/trace-format.ts';
import type { TraceReader, TraceRecord } from '../../judge/trace-reader.ts';
import { inOrderOfWeight, verdictOf, type Finding } from '../../judge/verdict.ts';
import type { Value } from '../../kernel/codec.ts';
import { seedKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { BlobStore } from '../../kernel/storage/blobs.ts';
import type { InputTaken } from '../../live/node/host/journal-entry.ts';
import {
  journaledNodes,
  mergedJournals,
  type JournalEnded,
  type PlacedEntry,
} from '../../live/node/storage/merged-journals.ts';
import { JournalRefused } from '../../live/node/storage/refused.ts';
import { castOf, type Casting } from '../../live/service/network/live-network.ts';
import { readRoster } from '../../live/service/network/roster.ts';
import { gunzipData } from '../../platform/gunzip.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { installNodeTripwires } from '../../platform/tripwires.ts';
import { prepareSections } from '../../scenario/prepare.ts';
import { problemText } from '../../scenario/problems.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import type { OpenRun } from '../folder/open.ts';
import { nodesFolder, runFiles } from '../folder/place.ts';
import { endOfOtherCode, isMadeByOtherCode } from '../other-code.ts';
import type { RunResult } from '../result.ts';
import type { ReplayRequest, StoredScenario } from '../stored-scenario.ts';
import { TracedInputs } from '../traced-input.ts';
import { FoldedRun } from './folded-run.ts';

/** Folds a stored live run. Throws `FolderRefused` if something needed for the comparison is missing. */
export async function replayLive(
  stored: OpenRun,
  scenario: StoredScenario,
  request: ReplayRequest,
  shownFolder: string,
): Promise<RunResult> {
  installNodeTripwires();
  const cast = await castAgain(stored, scenario);
  const began = performance.now();
  const found = await new LiveReplay(stored, cast, scenario.scenario, request).run();
  if (found?.class === 'nondeterministic' && isMadeByOtherCode(stored, scenario)) {
    return endOfOtherCode(stored, shownFolder, found);
  }
  const earlier = stored.verdict.findings.map((one) => ({ facts: [], ...one }));
  const findings = inOrderOfWeight(found === undefined ? earlier : [found, ...earlier]);
  const verdict = {
    ...stored.verdict,
    findings,
    verdict: verdictOf(findings),
    wallSeconds: Math.round(performance.now() - began) / 1_000,
    replay: request.replayLine,
    ...(found?.class === 'interrupted' ? { partial: true as const } : {}),
  };
  return { verdict, report: reportOf(verdict, found), folder: null };
}

type Cast = ReadonlyMap<NodeId, NodeSpecification>;

/** Rebuilds the node specifications from the scenario, its data and the public keys that the run left. */
export async function castAgain(stored: Pick<OpenRun, 'path'>, scenario: StoredScenario): Promise<Cast> {
  return castOf(await castingAgain(stored, scenario));
}

/** The inputs from which the node specifications are built. */
export async function castingAgain(
  { path }: Pick<OpenRun, 'path'>,
  { scenario, registry, files }: StoredScenario,
): Promise<Casting> {
  const file = join(path, runFiles.roster);
  const roster = await readRoster(file, scenario.nodes);
  if (roster.kind === 'refused') throw new FolderRefused(roster.problems.map(problemText).join('\n'), file);
  const sections = prepareSections(scenario, registry, { files, gunzip: gunzipData }, new BlobStore(sha256Node));
  return { scenario, registry, sections, peers: roster.peers };
}

function reportOf(
  { verdict, scenario, seed, replay, findings }: RunResult['verdict'],
  found: Finding | undefined,
): string | null {
  if (found?.class === 'nondeterministic') {
    return [`NONDETERMINISTIC  ${scenario}, seed ${seed}`, found.message, 'to look at it again:', `  ${replay}`].join(
      '\n',
    );
  }
  if (verdict === 'pass') return null;
  return [`${verdict.toUpperCase()}  ${scenario}, seed ${seed}`, ...findings.map(({ message }) => message)].join('\n');
}

/** Entries between two checks of the abort signal. */
const turnEntries = 2_000;

class LiveReplay {
  readonly #stored: OpenRun;
  readonly #cast: Cast;
  /** Nodes that may never have started. If one has, the trace shows that its journal is missing. */
  readonly #late: readonly NodeId[];
  readonly #folded: FoldedRun;
  readonly #request: ReplayRequest;
  readonly #traced: TracedInputs;
  readonly #began = performance.now();
  /** Damage that was met at the end of a journal. */
  #damage = '';
  #events = 0;
  #hasStopped = false;

  constructor(stored: OpenRun, cast: Cast, { seed, salt, faults }: ResolvedScenario, request: ReplayRequest) {
    this.#late = lateNodes(faults);
    this.#stored = stored;
    this.#cast = cast;
    this.#folded = new FoldedRun(cast, seedKey(seed, salt), sha256Node);
    this.#request = request;
    this.#traced = new TracedInputs({ seed });
  }

  async run(): Promise<Finding | undefined> {
    const place = join(this.#stored.path, nodesFolder);
    try {
      const missing = this.#withoutJournal(place);
      if (missing !== undefined) {
        return finding(undefined, `${missing} has no journal in ${nodesFolder}: what it did cannot be checked`);
      }
      return await this.#follow(place);
    } catch (error) {
      if (error instanceof JournalRefused || error instanceof TraceRefused) return finding(undefined, error.message);
      throw error;
    }
  }

  #withoutJournal(place: string): NodeId | undefined {
    const there = new Set([...journaledNodes(place), ...this.#late]);
    return [...this.#cast.keys()].find((id) => !there.has(id));
  }

  async #follow(place: string): Promise<Finding | undefined> {
    const { trace } = this.#stored;
    const inputs = trace === null ? undefined : inputsOf(trace.reader);
    const ended: JournalEnded = (node, incarnation, { isDamaged, torn }) => {
      if (isDamaged === true) this.#damage ||= `${node}, life ${incarnation}: ${torn}`;
    };
    let entries = 0;
    for (const placed of mergedJournals(place, ended)) {
      if ((entries += 1) % turnEntries === 0 && (await this.#isInterrupted(placed))) return interruptedFinding();
      const difference = this.#take(placed, inputs);
      if (this.#damage !== '') return finding(placed, this.#damage);
      if (difference !== undefined) return finding(placed, difference);
    }
    if (this.#damage !== '') return finding(undefined, this.#damage);
    const left = inputs?.next();
    if (left?.done === false) return finding(undefined, withoutEvent(left.value));
    const contradiction = trace?.verify();
    if (contradiction === undefined) return undefined;
    return finding(undefined, `the stored trace contradicts its table of segments: ${contradiction}`);
  }

  async #isInterrupted({ entry }: PlacedEntry): Promise<boolean> {
    const { onProgress, signal } = this.#request;
    const wallSeconds = (performance.now() - this.#began) / 1_000;
    onProgress({ virtualUs: entry.at, events: this.#events, wallSeconds, round: null, rounds: null, measures: {} });
    await new Promise((done) => setImmediate(done));
    return signal.aborted;
  }

  #take(placed: PlacedEntry, inputs: Generator<TraceRecord> | undefined): string | undefined {
    if (placed.entry.entry === 'input') {
      this.#events += 1;
      const next = inputs?.next();
      const difference =
        next === undefined ? undefined : this.#againstTrace(placed, placed.entry, next.value ?? undefined);
      if (difference !== undefined) return difference;
    }
    return this.#folded.take(placed);
  }

  /** The run's trace was built from the journals, so it has the same inputs in the same order. */
  #againstTrace(
    { node, incarnation }: PlacedEntry,
    { number, input }: InputTaken,
    record?: TraceRecord,
  ): string | undefined {
    const where = `${node}, life ${incarnation}, input ${number}`;
    if (record === undefined) return `${where}: the run's trace ends before it`;
    const { breakPoint } = this.#request;
    if (breakPoint !== undefined && record.sequence >= breakPoint.event) this.#stopBefore(record, input.event.type);
    if (record.node !== node) return withoutEvent(record);
    const journaled = input as unknown as Value;
    const traced = this.#traced.of(record) as unknown as Value;
    const path = firstDifferingPath(journaled, traced);
    if (path === undefined) return undefined;
    const left = valueText(partAt(journaled, path));
    const right = valueText(partAt(traced, path));
    return `${where}: its input differs in ${path}: the journal has ${left}, and the run's trace ${right} (record ${record.sequence})`;
  }

  #stopBefore({ sequence, node }: TraceRecord, type: string): void {
    if (this.#hasStopped) return;
    this.#hasStopped = true;
    this.#request.breakPoint?.onBreak({ event: sequence, node, type });
    stopAtNextStep();
  }
}

function* inputsOf(reader: TraceReader): Generator<TraceRecord> {
  for (const record of reader.records()) if (record.kind === 'input') yield record;
}

function withoutEvent({ node, sequence, value }: TraceRecord): string {
  return `${node}: the run's trace has an input at this place that no journal has (record ${sequence}): ${valueText(value)}`;
}

function finding(placed: PlacedEntry | undefined, message: string): Finding {
  const { node = '', entry } = placed ?? {};
  const event = entry?.entry === 'input' ? entry.number : 0;
  return { class: 'nondeterministic', property: '', at: entry?.at ?? 0, node, event, message, facts: [] };
}

function interruptedFinding(): Finding {
  return {
    class: 'interrupted',
    property: '',
    at: 0,
    node: '',
    event: 0,
    message: 'the replay was interrupted before its end',
    facts: [],
  };
}
