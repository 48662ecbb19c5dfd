/** `orrery market post`: hands a job to the requester's node, and waits until it is funded. */
import { alignRows } from '../../../../../kernel/text/aligned-lines.ts';
import { counted, printable } from '../../../../../kernel/text/plain-words.ts';
import {
  pieceBytesMax,
  uploadBytesMax,
  type JobSummary,
  type PostInput,
  type Quote,
} from '../../../../../protocols/market/posting/operations.ts';
import { adviseProviders } from '../../../../../protocols/market/result/tuning.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { decimal, type Call } from '../../../../chain/cli/flags.ts';
import { ChainFailed, type Shown } from '../../../../chain/cli/outcomes.ts';
import { digestOf } from '../../vm/files.ts';
import { modelCommandOf } from '../party.ts';
import { readMaterial } from './material.ts';
import { jobJson, Requester, standingWords, titleOf } from './requester.ts';
import { settingsOf, type PostFlags } from './settings.ts';

/** Members that were started together with the command need some blocks to join. */
const joiningMs = 30_000;
const lackingMembers: ReadonlySet<string> = new Set(['noProvider', 'tooFewAuditors']);

/** The node says where to go on, so an upload that was cut off resumes. */
async function send(requester: Requester, upload: string, bytes: Uint8Array): Promise<void> {
  for (let offset = 0; offset < bytes.length;) {
    const piece = bytes.subarray(offset, offset + pieceBytesMax);
    offset = (await requester.ask('market.upload', { upload, offset, piece })).bytes;
  }
}

async function accepted({ terminal }: Call, requester: Requester, settings: PostInput, bytes: Uint8Array) {
  const upload = digestOf(bytes);
  const joinedByMs = terminal.nowMs() + joiningMs;
  let told = '';
  for (;;) {
    try {
      await send(requester, upload, bytes);
      return await requester.ask('market.post', { ...settings, upload });
    } catch (error) {
      if (!(error instanceof ChainFailed)) throw error;
      const { kind, reason, message } = error;
      if (kind !== 'declined') throw new ChainFailed(kind, reason, `${message}. Repeat the command: it pays only once`);
      const mayPass = reason === 'noUpload' || (lackingMembers.has(reason) && terminal.nowMs() < joinedByMs);
      if (!mayPass || !(await requester.pause())) {
        const advice = lackingMembers.has(reason) ? '; --queue lets the job wait' : '';
        throw new ChainFailed(kind, reason, `${message}${advice}. Nothing was paid`);
      }
      if (message !== told) terminal.words(`Waiting: ${message}.`);
      told = message;
    }
  }
}

function quoteRows(
  { steps, reward, sharding }: JobSummary,
  { layers, batches, stepGas, escrow, burned }: Quote,
): string[][] {
  return [
    ...(layers === null ? [] : [['layers', printable(layers.join(', '))]]),
    ['steps', `${steps} of ${stepGas} gas, over ${batches} batches`],
    ...(sharding === undefined
      ? []
      : [
          [
            'shards',
            `${sharding.shards}, in ${counted(sharding.rounds, 'round')}. Each round is funded when it begins`,
          ],
        ]),
    [
      'escrow',
      `${decimal(escrow)}: a reward of ${decimal(reward ?? 0)}, and pay for audits. What is not spent returns`,
    ],
    ['base fee', decimal(burned)],
  ];
}

export async function post(call: Call<PostFlags>, file: string): Promise<Shown> {
  const settings = settingsOf(call.flags);
  const bytes = await readMaterial(call, file, settings.seed ?? 1);
  if (bytes.length > uploadBytesMax) {
    throw new CommandRefused(
      `the data take ${bytes.length} bytes, and a requester takes ${uploadBytesMax}: use fewer rows or columns`,
    );
  }
  const requester = new Requester(call);
  const { isNew, quote, tuning, ...first } = await accepted(call, requester, settings, bytes);
  const advice = isNew && quote?.layers ? adviseProviders(settings, quote.layers, tuning ?? 'scaled') : undefined;
  if (advice !== undefined) call.terminal.words(`warning: ${advice}`);
  const isDecided = ({ status }: JobSummary): boolean => !['posting', 'draft', 'ending'].includes(status);
  const job = await requester.follow(first, isDecided, 'The requester goes on. Repeating the command pays only once');
  if (!job.isOpen && job.status !== 'settled') {
    const words = `${standingWords(job)}, and holds no tokens. To post it again, give it a new --name`;
    throw new ChainFailed('declined', job.reason ?? job.status, words, { job: job.job });
  }
  const terms = quote && { ...quote, escrow: decimal(quote.escrow), burned: decimal(quote.burned) };
  const fetching = modelCommandOf(call, titleOf(job));
  return {
    json: { ...jobJson(job), isNew, ...terms },
    lines: [
      ...alignRows([
        ['job', job.job],
        ['name', titleOf(job)],
        ['status', printable(job.status)],
        ...(quote === null ? [] : quoteRows(job, quote)),
      ]),
      ...(isNew ? [] : ['This job was posted before, and is not paid again. A new --name posts it once more.']),
      job.isOpen ? `Keep the requester running. ${fetching} waits for the model.` : `${fetching} writes its model.`,
    ],
  };
}
