/**
 * Serves the operations by which a requester's owner uploads data, and posts, lists and cancels jobs, and gets their
 * models. protocols/market/posting/operations.ts describes them.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { PrivateRef } from '../../../kernel/vault.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import {
  identifyPost,
  jobsCalled,
  requesterOperations,
  uploadBytesMax,
  type JobSummary,
  type PostInput,
} from '../../../protocols/market/posting/operations.ts';
import { showModel, storePiece } from '../../../protocols/market/posting/tasks.ts';
import { askVault, serving, type Happened, type Own, type ServedOperations } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { dropItems, ensureSavedIn, putItem } from '../party/folders.ts';
import { answerCurrent } from './applications.ts';
import { endedPrefix, finishEndSave } from './endings.ts';
import { bySponsor, openSummary, postIn, postLabel, stopLabel } from './posts.ts';
import { isFiledPiece, pieceLabel, planLabel, shardedPlanIn, shardedSummary } from './sharded-posts.ts';
import { jobNumberIn, type RequesterState } from './state.ts';

const materialsMax = 16;
const piecesMax = 4_096;
const applicationsMax = 16;

type OfJob = { readonly job: string };
type UploadedPiece = { readonly upload: Digest; readonly offset: number; readonly piece: PrivateRef };

function summariesOf(state: RequesterState): JobSummary[] {
  const ended = state.ended.map(({ summary }) => summary);
  const open = Object.entries(state.folders).flatMap(([id, folder]) => {
    if (ended.some(({ job }) => job === id)) return [];
    if (shardedPlanIn(folder) !== undefined) return [shardedSummary(state, id)];

    const number = jobNumberIn(state, id);
    const isPiece = postIn(folder)?.piece !== undefined || isFiledPiece(state, id);
    return number === undefined || isPiece ? [] : [openSummary(id, number, folder)];
  });
  return [...ended, ...open].sort((a, b) => a.number - b.number);
}

const bytesOf = (pieces: readonly BlobRef[]): number => pieces.reduce((sum, { bytes }) => sum + bytes, 0);
const piecesOf = ({ materials }: RequesterState, digest: Digest): readonly BlobRef[] =>
  materials.find(({ upload }) => upload === digest)?.pieces ?? [];

/** Has the vault store the next piece of an upload. Any other offset is answered with the one at which to go on. */
function takePiece(
  step: ChainStep,
  { state }: Own<RequesterState>,
  call: string,
  { upload, offset, piece }: UploadedPiece,
): void {
  const bytes = bytesOf(piecesOf(state, upload));
  if (offset !== bytes) return step.answer(call, { bytes });
  askVault(step, `piece ${upload} ${call}`, storePiece.call({ piece }));
}

function addUploadedPiece(
  step: ChainStep,
  own: Own<RequesterState>,
  call: string,
  upload: Digest,
  piece: BlobRef,
): void {
  const pieces = [...piecesOf(own.state, upload), piece];
  const materials = [...own.state.materials.filter((one) => one.upload !== upload), { upload, pieces }].slice(
    -materialsMax,
  );
  if (bytesOf(pieces) > uploadBytesMax || pieces.length > piecesMax) {
    return step.decline(call, `tooLarge: an upload has at most ${uploadBytesMax} bytes, in ${piecesMax} pieces`);
  }
  while (bytesOf(materials.flatMap((one) => one.pieces)) > uploadBytesMax) materials.shift();
  own.set({ materials });
  step.answer(call, { bytes: bytesOf(pieces) });
}

/** The blobs of the table or upload that a post names, or the reason for declining the post. */
function materialOf(state: RequesterState, { table, upload }: PostInput): readonly BlobRef[] | string {
  const { tables = {} } = state.options;
  if (upload !== undefined && table === undefined) {
    const pieces = piecesOf(state, upload);
    return pieces.length > 0 ? pieces : 'noUpload: the requester has no such upload: send it with market.upload';
  }
  if (upload !== undefined || table === undefined) return 'badJob: give either a table or an upload';
  if (Object.hasOwn(tables, table)) return [tables[table]!];
  return `unknownTable: requesters.tables has ${Object.keys(tables).sort().join(', ') || 'no table'}`;
}

/** Queues a post as an application. A repeated post gets the answer of the first. */
function post(step: ChainStep, own: Own<RequesterState>, call: string, input: PostInput): void {
  const { name, asked } = identifyPost(input);
  const { applications, folders, ended } = own.state;
  const waiting = applications.find((one) => one.name === name);
  const open = Object.values(folders)
    .map((folder) => shardedPlanIn(folder) ?? postIn(folder))
    .find((one) => one?.name === name);
  const earlier = waiting ?? open ?? ended.find((one) => one.summary.name === name && one.asked !== null);
  if (earlier !== undefined && earlier.asked !== asked) {
    return step.decline(call, `nameTaken: ${name} is a job with other data or settings: choose another name`);
  }
  if (waiting !== undefined) {
    const renewed = { ...waiting, calls: [...waiting.calls, call], calledAt: step.now };
    return own.set({ applications: applications.map((one) => (one === waiting ? renewed : one)) });
  }
  if (earlier !== undefined) {
    const summary = jobsCalled(name, summariesOf(own.state)).at(-1);
    return step.answer(call, { ...summary, isNew: false, quote: open?.order?.quote ?? null });
  }
  const pieces = materialOf(own.state, input);
  if (typeof pieces === 'string') return step.decline(call, pieces);
  if (applications.length >= applicationsMax) return step.decline(call, `busy: ${applicationsMax} posts wait already`);
  const application = { name, asked, input, pieces, calls: [call], calledAt: step.now };
  own.set({ applications: [...applications, { ...application, prepared: null, entries: null, job: null }] });
}

/** Finds the one job that a name or id means. If there is none or several, it declines the call. */
function findJobOrDecline(step: ChainStep, state: RequesterState, call: string, text: string): JobSummary | undefined {
  const found = jobsCalled(text, summariesOf(state));
  if (found.length === 1) return found[0];
  step.decline(
    call,
    `unknownJob: ${found.length === 0 ? 'no' : 'more than one'} job of this requester is called ${text}`,
  );
  return undefined;
}

function cancel(step: ChainStep, own: Own<RequesterState>, call: string, { job: text }: OfJob): void {
  const summary = findJobOrDecline(step, own.state, call, text);
  if (summary === undefined) return;
  if (summary.isOpen) putItem(own, summary.job, stopLabel, 0, bySponsor);
  own.set({ cancellations: [...own.state.cancellations, { call, job: summary.job }] });
}

/** A cancellation is answered once it would outlast a restart. */
export function answerCancellations(step: ChainStep, own: Own<RequesterState>): void {
  for (const { call, job } of own.state.cancellations) {
    if (own.state.folders[job]?.items[stopLabel] !== undefined && !ensureSavedIn(step, own, job, stopLabel)) continue;
    own.set({ cancellations: own.state.cancellations.filter((one) => one.call !== call) });
    const summary = findJobOrDecline(step, own.state, call, job);
    if (summary !== undefined) step.answer(call, summary);
  }
}

function giveModel(
  step: ChainStep,
  { state }: Own<RequesterState>,
  call: string,
  { job: text, piece }: OfJob & { readonly piece?: Digest },
): void {
  const found = findJobOrDecline(step, state, call, text);
  if (found === undefined) return;
  const { job, status, isOpen } = found;
  if (isOpen) return step.decline(call, `notEnded: the job is ${status}: wait for its end`);
  const { model, averaged } = state.ended.find(({ summary }) => summary.job === job)!;
  if (model === null) return step.decline(call, `noModel: the job is ${status}, and the requester got no model of it`);

  const shown = piece === undefined ? model.state : averaged?.[found.sharding!.averaged.indexOf(piece)];
  if (shown === undefined) return step.decline(call, 'unknownPiece: name one of sharding.averaged of the job');
  const kept = piece === undefined ? model : { state: shown, form: model.form };
  askVault(step, `model ${job} ${call}`, showModel.call({ ...kept, call }));
}

export function finishVaultOperation(step: ChainStep, own: Own<RequesterState>, about: string, result: Value): void {
  const [, kind, digest = '', call = ''] = /^(piece|model) (\w{64}) (.*)$/su.exec(about) ?? [];
  if (kind === undefined) return;
  if (result === null) return step.decline(call, "vaultRefused: see the requester's log");
  if (kind === 'piece') return addUploadedPiece(step, own, call, digest, result as BlobRef);
  step.answer(call, { ...summariesOf(own.state).find(({ job }) => job === digest), ...(result as ValueMap) });
}

export function finishPostSave(
  step: ChainStep,
  own: Own<RequesterState>,
  { type, key, ticket }: Happened<'saved' | 'saveFailed'>,
): void {
  const [id = '', label = ''] = ticket.split('/');
  if (key.startsWith(endedPrefix)) finishEndSave(step, own, type === 'saved');
  const isPost = label === postLabel || label === planLabel;
  if (isPost && own.state.applications[0]?.job === id) return answerCurrent(step, own, id, type === 'saved');

  // A piece that a restart forgets would be paid twice. So its post or end is made again, until the disk takes it.
  const isOfPiece = isPost || label.startsWith(pieceLabel(''));
  if (type === 'saveFailed' && isOfPiece && id in own.state.folders) {
    dropItems(step, own, id, (one) => one === label);
    own.set({ filingFailedIn: step.context.ticks });
  }
}

export const jobOperations: ServedOperations<RequesterState> = {
  'market.upload': { definition: requesterOperations['market.upload'], serve: takePiece },
  'market.post': serving(requesterOperations['market.post'], post),
  'market.jobs': serving(requesterOperations['market.jobs'], (step, { state }, call) =>
    step.answer(call, { jobs: summariesOf(state), ...(step.isPaused && { isChainPaused: true }) }),
  ),
  'market.cancel': serving(requesterOperations['market.cancel'], cancel),
  'market.model': serving(requesterOperations['market.model'], giveModel),
};
