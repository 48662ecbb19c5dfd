/**
 * From a live run and a scenario to the scenario that re-creates the run in the simulator: `--from-journal`.
 *
 * The effects of the live run's own faults are in its recording, so those faults are not injected again; only node
 * deaths are, each as a fault at its recorded time. Other faults of the scenario strike the re-created run too, and a
 * fault that was removed from it kills no node.
 */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { usesVault } from '../../crypto/vault.ts';
import { hasRetries } from '../../faults/calls/plan.ts';
import type { Fault } from '../../faults/faults.ts';
import { freeId } from '../../faults/naming.ts';
import { faultKindOf, isMemberKind } from '../../faults/registry.ts';
import { encode, type Value } from '../../kernel/codec.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { isLiveWorld, type ResolvedScenario } from '../../scenario/resolved.ts';
import { encodeRecording } from '../../simulator/playback/recording.ts';
import { openRunFolder } from '../folder/open.ts';
import { runFiles } from '../folder/place.ts';
import { loadAgain } from '../stored-scenario.ts';
import { recordRun, type Death, type RecordedRun } from './record-run.ts';
import { withRecordedCalls } from './recorded-calls.ts';
import { castAgain, replayLive } from './replay-live.ts';

/** A live run that can be re-created. */
export interface RecordedSource extends RecordedRun {
  readonly scenario: ResolvedScenario;
}

/** Reads the folder of a live run. Throws `FolderRefused` for any other, and for one that does not replay. */
export async function openLiveRun(
  path: string,
  systems: readonly SystemDefinition[],
  dataFolder: string | undefined,
): Promise<RecordedSource> {
  const stored = openRunFolder(path, { sha256: sha256Node, acceptPartial: true });
  try {
    if (!isLiveWorld(stored.verdict.world)) {
      const words = `${path} is not a live run: a simulated run is edited in its ${runFiles.scenario}, and run from there`;
      throw new FolderRefused(words, path);
    }
    if (stored.verdict.numerics !== undefined) {
      const reason = `it trained through WebGPU (${stored.verdict.numerics}), and the simulator would compute other models`;
      throw new FolderRefused(`${path} cannot be re-created, because ${reason}: use \`orrery replay\``, path);
    }
    const again = await loadAgain(stored, systems, dataFolder);
    const change = again.scenario.faults.find(({ effect }) => isMemberKind(effect.kind));
    if (change !== undefined) {
      const reason = `a recording has no place for the ${change.effect.kind} of its fault ${change.id}`;
      throw new FolderRefused(`${path} cannot be re-created, because ${reason}: use \`orrery replay\``, path);
    }
    if (again.scenario.carry !== undefined) {
      const reason = 'no journal holds the tokens and times with which its carriages made their pieces';
      throw new FolderRefused(`${path} cannot be re-created, because ${reason}: use \`orrery replay\``, path);
    }
    if (hasRetries(again.scenario.calls)) {
      const reason = 'a recording has no place for the retries of its calls';
      throw new FolderRefused(`${path} cannot be re-created, because ${reason}: use \`orrery replay\``, path);
    }
    const cast = await castAgain(stored, again);
    if ([...cast.values()].some(usesVault)) {
      throw new FolderRefused(
        `${path} cannot be re-created, because no journal holds its nodes' secrets: use \`orrery replay\``,
        path,
      );
    }
    const request = { dataFolder, signal: new AbortController().signal, onProgress: () => {}, replayLine: '' };
    const { verdict } = await replayLive(stored, again, request, path);
    if (verdict.verdict === 'nondeterministic' || verdict.verdict === 'invalid') {
      throw new FolderRefused(
        `${path} cannot be re-created, because it does not replay: ${verdict.findings[0]!.message}`,
        path,
      );
    }
    return { ...recordRun(stored, again.scenario, cast), scenario: again.scenario };
  } finally {
    stored.close();
  }
}

export interface Recreated {
  readonly scenario: ResolvedScenario;
  /** The encoded recording: the content of the file that the scenario names as `recording`. */
  readonly recording: Uint8Array;
  /** What the user should know although nothing is wrong, a sentence each. */
  readonly notes: readonly string[];
}

/** The scenario that re-creates the live run. */
export function recreate(scenario: ResolvedScenario, source: RecordedSource): Recreated {
  const recreated = withRecordedFaults(scenario, source);
  if (scenario.calls === undefined || source.scenario.calls === undefined) return recreated;
  const plan = withRecordedCalls(scenario.calls, source.scenario.calls, source.calls);
  // The run must reach the end of the recording, whose times also include the start of the processes.
  const endAt = Math.max(...source.recording.lives.map(({ until }) => until));
  const virtualTimeMaxUs = Math.max(scenario.virtualTimeMaxUs, endAt);
  const last = source.calls.at(-1)?.trigger;
  const restUs = endAt - (last?.kind === 'time' ? last.atUs : 0);
  const calls = { ...plan, endsAfterUs: plan.endsAfterUs === null ? null : Math.max(plan.endsAfterUs, restUs) };
  const note = 'The calls that reached an actor are made again at their recorded times; the others are left out.';
  const notes = [...recreated.notes, note];
  if (plan.ending === undefined) {
    return { ...recreated, scenario: { ...recreated.scenario, calls, virtualTimeMaxUs }, notes };
  }

  // The recorded kills and restarts lie later than the scenario says, and `heal` must not cut them.
  const lastChanges = source.deaths.map(({ at, restartAt = at }) => restartAt);
  const ending = { ...plan.ending, healAtUs: Math.max(plan.ending.healAtUs, ...lastChanges) };
  return {
    ...recreated,
    scenario: { ...recreated.scenario, calls: { ...calls, ending }, virtualTimeMaxUs },
    notes: [...notes, 'The final calls and probes are made again, so the end of the run may differ.'],
  };
}

function withRecordedFaults(
  scenario: ResolvedScenario,
  { scenario: live, recording, deaths }: RecordedSource,
): Recreated {
  const known = live.faults.map((fault) => encode(fault as unknown as Value));
  const isSpent = (fault: Fault): boolean =>
    known.some((other) => equalBytes(other, encode(fault as unknown as Value)));
  const hasSameChaos = scenario.faults.some((fault) => fault.drawn && isSpent(fault));
  const wasLeftOut = ({ drawn, effect }: Fault): boolean =>
    hasSameChaos && drawn && faultKindOf(effect).liveRefusal?.(effect, live.world) !== undefined;
  const own = scenario.faults.filter((fault) => !isSpent(fault) && !wasLeftOut(fault));
  const spent = scenario.faults.filter(isSpent).map(({ id }) => id);
  const taken = new Set(own.map(({ id }) => id));
  const faults: Fault[] = [];
  for (const death of deaths) {
    if (death.fault !== '' && !spent.includes(death.fault)) continue;
    const fault = faultOf(death, taken);
    taken.add(fault.id);
    faults.push(fault);
  }
  const words = `What ${spent.join(', ')} did is in the recording; the only remaining faults are kills, at their recorded times.`;
  return {
    scenario: { ...scenario, world: 'sim', faults: [...faults, ...own], recording: `./${runFiles.recording}` },
    recording: encodeRecording(recording),
    notes: spent.length === 0 ? [] : [words],
  };
}

function faultOf({ node, at, how, fault, restartAt }: Death, taken: ReadonlySet<string>): Fault {
  const restart = restartAt === undefined ? {} : { restartAfterUs: restartAt - at };
  return {
    id: freeId(fault === '' ? `death-of-${node}` : fault, taken),
    trigger: { kind: 'time', atUs: at },
    effect: { kind: how, who: { kind: 'nodes', nodes: [node] }, ...restart },
    drawn: false,
  };
}
