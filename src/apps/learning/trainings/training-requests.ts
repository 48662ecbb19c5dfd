/** Answers the operations `training.*` of the control API. */
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import type { ServedOperations } from '../../../live/node/control/operation-requests.ts';
import { hostOperations, OperationDeclined } from '../../../live/service/host-operations.ts';
import type { Membership } from '../../../live/service/membership/membership.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { hasEnded, trainingOperations, type ListedTraining } from '../../../protocols/learning/training-operations.ts';
import { admitScenario, type Installation } from './installed-code.ts';
import { forNodes, TrainingRefused, travellingText, wordsOf } from './submission.ts';
import type { ExchangeParts } from './training-exchange.ts';
import { describeFile } from './training-files.ts';
import { hasBegun, type TrainingEntry } from './training-list.ts';
import type { TrainingQueue } from './training-queue.ts';

interface RequestParts extends Pick<ExchangeParts, 'self' | 'list' | 'files' | 'attendance'> {
  readonly membership: Membership;
  /** Only the registrar has one. */
  readonly queue: TrainingQueue | undefined;
  /** The roles of the deployed scenario. */
  readonly roles: readonly string[];
  readonly installation: () => Promise<Installation>;
  /** The round of the training that the node takes part in. */
  readonly round: () => number | null;
}

type InputOf<Name extends keyof typeof trainingOperations> = (typeof trainingOperations)[Name]['input']['Type'];

export function trainingRequests(parts: RequestParts): ServedOperations {
  const { list, files } = parts;
  const operations = hostOperations(trainingOperations, {
    'training.list': () => ({
      trainings: list.trainings.map((training) => listed(training, parts)),
      nodes: nextNodes(parts),
    }),
    'training.submit': (input) => atRegistrar(parts, async (queue) => listed(await submit(input, queue, parts), parts)),
    'training.upload': ({ sha256, offset, content }) =>
      atRegistrar(parts, () => ({ received: files.upload(sha256, offset, content) })),
    'training.stop': ({ number, force = false }) =>
      atRegistrar(parts, (queue) => listed(queue.stop(numbered(number, parts), force), parts)),
    'training.read': (input) => read(input, parts),
  });
  return { ...operations, takesLarge: parts.queue !== undefined };
}

async function atRegistrar<Result>(
  { queue, membership }: RequestParts,
  change: (queue: TrainingQueue) => Result | Promise<Result>,
): Promise<Result> {
  if (queue === undefined) {
    throw new OperationDeclined('notRegistrar', `only the registrar changes trainings: ask ${membership.registrar}`);
  }
  try {
    return await change(queue);
  } catch (error) {
    if (error instanceof TrainingRefused) throw new OperationDeclined('badScenario', error.reason);
    throw error instanceof FolderRefused ? new OperationDeclined('notStored', error.message) : error;
  }
}

function numbered(number: number, { list, self }: RequestParts): TrainingEntry {
  const training = list.numbered(number);
  if (training !== undefined) return training;
  throw new OperationDeclined('noSuchTraining', `${self} knows no training ${number}`);
}

function listed(training: TrainingEntry, parts: RequestParts): ListedTraining {
  const { number, name, state, reason, files } = training;
  const round = hasBegun(training) && !hasEnded(training) ? parts.round() : training.round;
  const waitsFor = parts.queue?.waitsFor(training) ?? [];
  const waiting = parts.queue?.describeWaits(training) ?? [];
  // The reason of a removed node still explains how an earlier training ended.
  const matters = (node: NodeId): boolean => hasEnded(training) || parts.membership.peers.some(({ id }) => id === node);
  const declined = parts.attendance.declinesOf(number).filter(({ node }) => matters(node));
  return { number, name, state, round, reason, files, waitsFor, ...(waiting.length > 0 && { waiting }), declined };
}

/** The members; and the invited nodes while the first training waits for them. */
function nextNodes({ list, membership, roles }: RequestParts): readonly NodeId[] {
  const first = list.numbered(1);
  const invited = first === undefined || hasBegun(first) ? [] : roles.flatMap((role) => membership.idsOf(role));
  return inIdOrder([...new Set([...membership.peers.map(({ id }) => id), ...invited])]);
}

async function submit(
  { scenario, set, summary: sha256 }: InputOf<'training.submit'>,
  queue: TrainingQueue,
  parts: RequestParts,
): Promise<TrainingEntry> {
  const { files } = parts;
  if (Buffer.byteLength([scenario, set].join()) > limits.scenarioBytesMax) {
    throw new OperationDeclined('badScenario', `the scenario is larger than ${limits.scenarioBytesMax} bytes`);
  }
  const written = wordsOf(scenario, 'the scenario', set);
  // A summary fits only the words that it was made from.
  const words = sha256 === undefined ? forNodes(written, nextNodes(parts)) : written;
  const { name } = (await admitScenario(words, sha256 !== undefined, await parts.installation())).scenario;
  if (sha256 === undefined) return queue.add(name, travellingText(words), null);
  const summary = await describeFile(files.uploadPath(sha256), 'summary.cbor');
  if (summary?.sha256 !== sha256) {
    throw new OperationDeclined('noSummary', 'the summary has not arrived whole: submit again');
  }
  files.takeUpload(summary);
  return queue.add(name, travellingText(words), summary);
}

async function read(
  { number, file, offset }: InputOf<'training.read'>,
  parts: RequestParts,
): Promise<{ content: Uint8Array }> {
  const content = await parts.files.pieceOf(numbered(number, parts), file, offset);
  if (content !== undefined) return { content };
  throw new OperationDeclined('noSuchFile', `${parts.self} has no ${file} of training ${number}, or a changed one`);
}
