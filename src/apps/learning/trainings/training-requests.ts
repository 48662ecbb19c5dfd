/** The operations `training.*` of the control API. The steward answers all but the two that move the bytes of files. */
import type { OperationOutcome } from '../../../host/operations.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { ServedOperations } from '../../../live/node/control/operation-requests.ts';
import type { LiveSteward } from '../../../live/service/membership/live-steward.ts';
import type { Membership } from '../../../live/service/membership/membership.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import type { SignedList } from '../../../protocols/learning/queue/list.ts';
import { trainingQueueOperations } from '../../../protocols/learning/training-operations.ts';
import type { TrainingFiles } from './training-files.ts';

interface RequestParts {
  readonly self: NodeId;
  readonly steward: LiveSteward;
  readonly membership: Membership;
  readonly placingFor: (nodes: readonly NodeId[]) => ValueMap | undefined;
  readonly files: TrainingFiles;
  readonly list: () => SignedList;
}

type Input<Name extends keyof typeof trainingQueueOperations> = (typeof trainingQueueOperations)[Name]['input']['Type'];

export function trainingRequests(parts: RequestParts): ServedOperations {
  return {
    definitions: trainingQueueOperations,
    takesLarge: parts.membership.isRegistrar,
    async operate(name, input, signal) {
      if (name === 'training.upload') return upload(input as Input<typeof name>, parts);
      if (name === 'training.read') return read(input as Input<typeof name>, parts);
      if (name === 'training.list') return withPlacing(await parts.steward.operate(name, input, [], signal), parts);
      // Checking a scenario may take longer than an actor is given for an operation.
      return parts.steward.operate(name, input, [], name === 'training.submit' ? undefined : signal);
    },
  };
}

function withPlacing(outcome: OperationOutcome, { placingFor }: RequestParts): OperationOutcome {
  if ('declined' in outcome) return outcome;
  const listed = outcome.result as { readonly nodes: readonly NodeId[] };
  const placing = placingFor(listed.nodes);
  return { result: { ...listed, ...(placing && { placing: JSON.stringify(placing) }) } };
}

function upload(
  { sha256, offset, content }: Input<'training.upload'>,
  { membership, files }: RequestParts,
): OperationOutcome {
  if (!membership.isRegistrar) {
    return { declined: 'notRegistrar', message: `only the registrar changes trainings: ask ${membership.registrar}` };
  }
  try {
    return { result: { received: files.upload(sha256, offset, content) } };
  } catch (error) {
    if (error instanceof FolderRefused) return { declined: 'notStored', message: error.message };
    throw error;
  }
}

async function read(
  { number, file, offset }: Input<'training.read'>,
  { self, files, list }: RequestParts,
): Promise<OperationOutcome> {
  const training = list().trainings[number - 1];
  if (training === undefined) return { declined: 'noSuchTraining', message: `${self} knows no training ${number}` };

  const content = await files.pieceOf(training, file, offset);
  if (content !== undefined) return { result: { content } };
  return { declined: 'noSuchFile', message: `${self} has no ${file} of training ${number}, or a changed one` };
}
