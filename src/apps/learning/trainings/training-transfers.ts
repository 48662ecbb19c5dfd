/**
 * Stores the files of trainings at a live node and fetches them from peers, as the `FilePort` of queue-ports.ts. No
 * peer has to be trusted, because the signed list of trainings has the digest of each file.
 */
import type { MemberHandle } from '../../../live/service/supervisor/member.ts';
import { receiveFile, sha256OfFile } from './pieces.ts';
import type { FileKind, FilePort } from './queue-ports.ts';
import type { TrainingFiles } from './training-files.ts';

/** The question that asks for a piece of a training's file. Its body is the input of the operation `training.read`. */
export const pieceQuestion = 'training-piece';

interface TransferParts {
  readonly member: Pick<MemberHandle, 'ask' | 'log'>;
  readonly files: TrainingFiles;
  /** Whether the node fetches the listed artifact although it has its own of the same model. */
  readonly wantsListedFiles: boolean;
  /** The signal that ends the transfer of such a file. */
  readonly signalFor: (kind: FileKind) => AbortSignal;
}

/** Keeps files in the node's folder, and fetches them in pieces over its connections. */
export function openFilePort({ member, files, wantsListedFiles, signalFor }: TransferParts): FilePort {
  return {
    hasInput: async (file) => (await sha256OfFile(files.inputPath(file))) === file.sha256,
    fetch(kind, file, peer, { number }) {
      const path = kind === 'inputs' ? files.inputPath(file) : files.vacateStagedPath(number, file);
      return receiveFile(path, file, async (offset) => {
        const piece = await member.ask(peer, pieceQuestion, { number, file: file.name, offset }, signalFor(kind));
        return piece instanceof Uint8Array ? piece : undefined;
      });
    },
    dropInputsBut: (kept) => files.dropInputsBut(kept),
    listMissingResults: (training) => files.listMissingResults(training, wantsListedFiles),
    dropResults: (training) => files.dropStagedIfListed(training),
    releaseResults(training) {
      if (!files.releaseStaged(training)) return;
      member.log.say('info', `the model of training ${training.number} is in ${files.modelFolder(training)}`);
    },
  };
}
