/**
 * Replaces the answers of a large model's trainer, in the folder of a run that passed, by the results of its tasks.
 *
 * Actors see only the names of blobs. So a replay needs no weights if it is told what each task returned. Where that is
 * not enough, as when a vault masks an update, a trial replay shows it, and the answers stay.
 *
 * `answers/results` has a JSON list of `[key, answer]`, and names the delivered model in its head. A replay
 * describes that model: its weights are the end of model.safetensors, or else `answers/model`.
 */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ThreadFailure, type NamedBlob } from '../compute/thread-messages.ts';
import type { TaskAnswer } from '../host/task-runner.ts';
import { encode, type Value } from '../kernel/codec.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import { limits } from '../kernel/limits.ts';
import { forEachBlobRef, isBlobRef, type BlobStore } from '../kernel/storage/blobs.ts';
import { jsonToValue, valueToJson } from '../platform/json-value.ts';
import { sha256Node } from '../platform/sha256.ts';
import { modelKey, resultsKey, type AnswersInFolder } from '../platform/subprocesses/kept-answers.ts';
import { scenarioId } from '../scenario/identity.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';
import type { Program } from '../scenario/subprocesses/programs.ts';
import type { ExecutePorts, Execution } from './execute.ts';
import { runFiles } from './folder/place.ts';

type RunnerFor = ExecutePorts['runnerFor'];

/** What each task of a run returned, by the digest of its number, name and input. */
type Results = Map<string, TaskAnswer>;

/** The answers of a smaller model stay whole, so that a branch has the same earlier weights with any trainer. */
const modelBytesMin = 8 * 1024 * 1024;

// Unlike canonical bytes, JSON keeps the order of keys, which a journal shows.
const formatResults = (results: Results): Uint8Array => new TextEncoder().encode(valueToJson([...results]));
const parseResults = (body: Uint8Array): Results =>
  new Map(jsonToValue(new TextDecoder().decode(body)) as [string, TaskAnswer][] | undefined);

const keyOf = (number: number, task: string, input: Value): string => toHex(sha256Node(encode([number, task, input])));

/** The runner that replays `scenario` from the results in its folder; undefined if it has none, or is a variant. */
export function findReplayRunner({ stored, openedFor }: Program, scenario: ResolvedScenario): RunnerFor | undefined {
  const kept = stored?.get(resultsKey);
  if (kept === undefined || 'fault' in kept || openedFor === undefined) return undefined;
  if (scenarioId(scenario, [], {}) !== scenarioId(openedFor, [], {})) return undefined;
  return answerFrom(parseResults(kept.body), readModel(stored!, kept.head as Value));
}

/** The delivered weights; undefined if their file has changed or gone, which changes nothing in a replay's trace. */
function readModel(stored: AnswersInFolder, ref: Value): NamedBlob | undefined {
  if (!isBlobRef(ref)) return undefined;
  const kept = stored.get(modelKey);
  if (kept !== undefined && 'body' in kept) return [ref, kept.body];

  const file = join(stored.runFolder, runFiles.model);
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) return undefined;
  const weights = new Uint8Array(readFileSync(file).subarray(-ref.bytes));
  return toHex(sha256Node(weights)) === ref.blob ? [ref, weights] : undefined;
}

function answerFrom(results: Results, model: NamedBlob | undefined): RunnerFor {
  let begun = 0;
  return (blobs) => ({
    begin({ name }, input) {
      const answer = results.get(keyOf((begun += 1), name, input));
      const missing = `the run folder has no result of this ${name}: it was edited, or made by other code`;
      return {
        ready: () => (answer ? Promise.resolve() : Promise.reject(new ThreadFailure('unavailable', missing))),
        answer() {
          forEachBlobRef(answer ?? null, (ref) =>
            ref.blob === model?.[0].blob ? blobs.putHashed(...model) : blobs.putName(ref),
          );
          return answer;
        },
      };
    },
  });
}

/** Whether a run with this program keeps results in place of answers, if it passes. */
export function keepsResults({ definition, opening, stored, openedFor }: Program): boolean {
  if (definition.keeps !== undefined || definition.isRepeatable === true || stored !== undefined) return false;
  // To explain an expected violation, `why` runs a variant, which needs the answers.
  if (openedFor?.expect.some(({ kind }) => kind === 'breaks') === true) return false;
  const modelBytes = opening?.reply.body.length ?? 0;
  return modelBytes >= modelBytesMin && modelBytes <= limits.blobBytesMax;
}

/** Executes a run. If it passes, and its results suffice to repeat it, they replace its `answers`. */
export async function executeKeepingResults(
  execute: (ports: ExecutePorts) => Promise<Execution>,
  ports: ExecutePorts,
  answers: AnswersInFolder,
): Promise<Execution> {
  const results: Results = new Map();
  const recording = recordInto(results, ports.runnerFor);
  let blobs: BlobStore | undefined;
  const execution = await execute({ ...ports, runnerFor: (store) => recording((blobs = store)) });
  const { modelHash, modelFile } = execution.outcome;
  const weights = modelHash === null ? undefined : blobs?.named(modelHash);
  if (!hasPassed(execution) || weights === undefined) return execution;

  const ref = { blob: modelHash!, bytes: weights.length };
  const { recorder: _recorder, watch: _watch, onCarrierNote: _onCarrierNote, ...unwatched } = ports;
  const replay = await execute({ ...unwatched, onProgress: () => {}, runnerFor: answerFrom(results, [ref, weights]) });
  if (!hasPassed(replay) || !isDeepStrictEqual(summarize(replay), summarize(execution))) return execution;

  const isInModelFile = modelFile !== null && Buffer.compare(modelFile.subarray(-ref.bytes), weights) === 0;
  answers.replaceWith({
    ...(!isInModelFile && { [modelKey]: { head: {}, body: weights } }),
    [resultsKey]: { head: ref, body: formatResults(results) },
  });
  return execution;
}

const hasPassed = ({ complete, findings, summary }: Execution): boolean =>
  complete && findings.length === 0 && summary.findings.length === 0;

const summarize = ({ hashes, outcome }: Execution): unknown[] => [hashes, outcome.measures, outcome.result];

function recordInto(results: Results, runnerFor: RunnerFor): RunnerFor {
  let begun = 0;
  return (blobs) => {
    const runner = runnerFor(blobs);
    return {
      begin(task, input, caller, asker) {
        const key = keyOf((begun += 1), task.name, input);
        const job = runner.begin(task, input, caller, asker);
        return {
          ready: () => job.ready(),
          answer() {
            const answer = job.answer();
            if (answer !== undefined) results.set(key, answer);
            return answer;
          },
        };
      },
    };
  };
}
