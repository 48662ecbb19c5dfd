/** `orrery market model`: takes a job's last state from the requester, verifies it against the chain, and writes it. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { ValueMap } from '../../../../../kernel/codec.ts';
import { alignRows } from '../../../../../kernel/text/aligned-lines.ts';
import { addVersion } from '../../../../../platform/model-version.ts';
import { isEmptyOrBeginsAs } from '../../../../../platform/own-files.ts';
import { replaceFile } from '../../../../../platform/whole-file.ts';
import { listResultLines } from '../../../../../protocols/learning/result/description.ts';
import { hasEnded, marketJobKey } from '../../../../../protocols/market/entries.ts';
import { outcomeKey } from '../../../../../protocols/market/jobs/outcomes.ts';
import {
  fileOfState,
  marketMarks,
  predictsNumbers,
  torchModule,
} from '../../../../../protocols/market/posting/model-file.ts';
import type { Form, JobSummary } from '../../../../../protocols/market/posting/operations.ts';
import { averageStates } from '../../../../../protocols/market/posting/shards.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import type { Call } from '../../../../chain/cli/flags.ts';
import { ChainFailed, type Shown } from '../../../../chain/cli/outcomes.ts';
import { readerOf } from '../../../../chain/cli/reader.ts';
import { notVerified } from '../../../../chain/cli/verifier.ts';
import type { DeclarationFlags } from '../../../../learning/cli/consent-flags.ts';
import { writeResultBeside } from '../../../../learning/cli/result-file.ts';
import { foreignJobRefusal } from '../../overview/foreign-job.ts';
import { digestOf, replaceFile as replaceMachineFile } from '../../vm/files.ts';
import { leaseModel } from '../leasing/model.ts';
import { findLease } from '../leasing/reports.ts';
import { jobJson, Requester, standingWords } from './requester.ts';

export type ModelFlags = DeclarationFlags & {
  readonly person?: string;
  readonly out?: string;
  readonly state?: string;
  readonly unfinished?: boolean;
  readonly testData?: string;
};

/** Adds to a result what it was verified against. */
type Verified = (json: ValueMap, lines: readonly string[]) => Shown;

/** Only the model of the same job is replaced, so a forgotten `--out` destroys no other. */
function refuseOtherFile(file: string, job: string): void {
  if (!existsSync(file) || isEmptyOrBeginsAs(file, (head) => head.includes(`"${marketMarks.job}":"${job}"`))) return;
  throw new CommandRefused(`${file} exists, and is not the model of this job: name another file with --out`);
}

type Proved = { readonly artifact: string; readonly shown: Verified };

/** The digest of the mean of these pieces' states. The requester has the states, and `proved` their digests. */
async function averageProved(requester: Requester, job: string, proved: ReadonlyMap<string, string>): Promise<string> {
  const states = [];
  for (const [piece, artifact] of proved) {
    const { state } = await requester.ask('market.model', { job, piece });
    if (digestOf(state) !== artifact) {
      throw notVerified(
        'otherModel',
        `piece ${piece} ended with ${artifact}, and the requester gave ${digestOf(state)}`,
      );
    }
    states.push(state);
  }
  const mean = averageStates(states);
  if (mean === undefined) throw notVerified('notModel', "the states of the job's pieces have no mean");
  return digestOf(mean);
}

/** The job's last model by fresh proofs, or why there are none. */
async function provedModel(call: Call, requester: Requester, { job, sharding }: JobSummary): Promise<Proved | string> {
  try {
    const reader = await readerOf(call);
    const proved = new Map<string, string>();
    for (const id of sharding?.averaged ?? [job]) {
      let entry = await reader.entry(marketJobKey(id));
      // The requester may follow a validator that is a block ahead of this one.
      while (entry !== null && !hasEnded(entry.status)) {
        if (!(await requester.pause())) return `${reader.validator.name} is behind`;
        entry = await reader.entry(marketJobKey(id));
      }
      const end = entry ?? (await reader.entry(outcomeKey(id)));
      if (end === null) return 'the ledger has deleted the job';
      proved.set(id, end.artifact);
    }

    const artifact = sharding === undefined ? proved.get(job)! : await averageProved(requester, job, proved);
    return { artifact, shown: (json, lines) => reader.shown(json, lines) };
  } catch (error) {
    if (error instanceof ChainFailed && error.kind === 'unavailable') return error.message;
    throw error;
  }
}

/** Without a fresh proof, the one counts that the requester, a light client, checked at the job's end. */
async function verify(call: Call, requester: Requester, job: JobSummary, digest: string): Promise<Verified> {
  const { model } = job;
  const proved = await provedModel(call, requester, job);
  const expected = typeof proved === 'string' ? model : proved.artifact;
  if (expected !== null && expected !== digest) {
    throw notVerified('otherModel', `the job's model is ${expected}, and the requester gave ${digest}`);
  }
  if (typeof proved !== 'string') return proved.shown;
  if (call.flags.checkpoint !== undefined) {
    throw notVerified('noProof', `${proved}. Without --checkpoint, the requester's own proof counts`);
  }
  const { node } = requester.node.place;
  const [against, words] =
    model === null
      ? ['nothing', `Not verified: the ledger deleted the job while ${node} was away. This is its newest model.`]
      : ['requester', `Verified by the proof that ${node} checked at the job's end. There is no fresh one: ${proved}.`];
  return (json, lines) => ({ json: { ...json, verified: { against, node } }, lines: [...lines, words] });
}

function formRows(form: Form, accuracy: number | null): string[][] {
  const measure = predictsNumbers(form) ? 'R²' : 'accuracy';
  return [
    ...(accuracy === null ? [] : [[measure, `${accuracy.toFixed(3)} on the test rows`]]),
    ['PyTorch', torchModule(form)],
  ];
}

export async function fetchModel(call: Call<ModelFlags>, text: string): Promise<Shown> {
  const { out = 'model.safetensors', state: stateFile, unfinished } = call.flags;
  if (stateFile !== undefined && resolve(stateFile) === resolve(out)) {
    throw new CommandRefused('--out and --state name the same file');
  }
  const requester = new Requester(call);
  const found = await requester.find(text);
  const lease = found === undefined ? await findLease(call, text) : undefined;
  if (lease !== undefined) return leaseModel(call, lease);
  if (found === undefined) throw await foreignJobRefusal(call, text, requester.unknown(text));
  if (call.flags.testData !== undefined) {
    throw new CommandRefused('a job is scored on the rows that its post held out: give --test-data to `market post`');
  }
  refuseOtherFile(out, found.job);
  const job = await requester.follow(found, ({ isOpen }) => !isOpen, 'The job goes on: repeat the command');
  if (job.status !== 'settled' && unfinished !== true) {
    const advice = job.done === 0 ? 'no step was trained' : '--unfinished takes its last model';
    throw new ChainFailed('declined', 'notSettled', `${standingWords(job)}: ${advice}`);
  }
  const { state, form, result } = await requester.ask('market.model', { job: job.job });
  const digest = digestOf(state);
  const verified = await verify(call, requester, job, digest);
  const file = fileOfState(state, form, { [marketMarks.job]: job.job, [marketMarks.state]: digest });
  if (file === undefined) {
    throw notVerified('notModel', 'a lease that was not audited has left a state that is no model');
  }
  // The wait may have been long.
  refuseOtherFile(out, job.job);
  if (stateFile !== undefined) replaceMachineFile('tensors', stateFile, state);
  replaceFile(out, addVersion(file), { mode: 0o600, flush: true });
  if (result !== undefined) writeResultBeside(out, result, call.terminal.words);
  const json = {
    ...jobJson(job),
    model: digest,
    file: out,
    ...(result && { result }),
    ...(form && { layers: form.layers, module: torchModule(form) }),
  };
  const origin =
    job.sharding === undefined ? '' : `, the mean of ${job.sharding.averaged.length} of ${job.sharding.shards} shards`;
  const rows = [['file', out], ['state', `${digest}${origin}`], ...(form === null ? [] : formRows(form, job.accuracy))];
  const resultLines = result === undefined ? [] : listResultLines(result);
  return verified(json, [`${standingWords(job)}.`, ...alignRows(rows), ...resultLines]);
}
