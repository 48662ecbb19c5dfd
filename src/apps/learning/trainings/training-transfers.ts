/** Moves the files of trainings between nodes. No peer is trusted, because the list names each file by its digest. */
import { existsSync } from 'node:fs';
import type { NodeId } from '../../../kernel/ids.ts';
import type { MemberHandle } from '../../../live/service/supervisor/member.ts';
import { inputsOf, type TrainingEntry } from '../../../protocols/learning/queue/list.ts';
import type { TrainingFile } from '../../../protocols/learning/training-operations.ts';
import { receiveFile, sha256OfFile } from './pieces.ts';
import type { TrainingFiles } from './training-files.ts';

/** Its body is the input of the operation `training.read`. */
export const pieceQuestion = 'training-piece';

type Wanted = { readonly training: TrainingEntry; readonly peers: readonly NodeId[]; readonly keepsOwn?: true };

export class TrainingTransfers {
  readonly #member: Pick<MemberHandle, 'ask' | 'log'>;
  readonly #files: TrainingFiles;
  readonly #wantsModels: boolean;
  readonly #wantsListedFiles: boolean;
  readonly #warned = new Set<string>();

  /**
   * A node that wants no models keeps its own results only if the registrar's lack one of them. One that `wantsListedFiles`
   * does not make do with its own artifact of the same model.
   */
  constructor(
    member: Pick<MemberHandle, 'ask' | 'log'>,
    files: TrainingFiles,
    wantsModels: boolean,
    wantsListedFiles: boolean = false,
  ) {
    this.#wantsListedFiles = wantsListedFiles;
    this.#member = member;
    this.#files = files;
    this.#wantsModels = wantsModels;
  }

  /** The order `queue/download`. */
  download(wanted: Wanted, signal: AbortSignal): Promise<boolean> {
    return this.#tryToStore(`the scenario of training ${wanted.training.number}`, async () => {
      for (const file of inputsOf(wanted.training)) {
        const path = this.#files.inputPath(file);
        if ((await sha256OfFile(path)) !== file.sha256 && !(await this.#fetch(wanted, file, path, signal))) {
          return false;
        }
      }
      return true;
    });
  }

  /** The order `queue/deliver`. */
  deliver(wanted: Wanted, signal: AbortSignal): Promise<boolean> {
    const { training } = wanted;
    const files = this.#files;
    return this.#tryToStore(`the model of training ${training.number}`, async () => {
      if (existsSync(files.modelFolder(training))) return true;

      if (!this.#wantsModels) {
        const published = new Set(training.files.map(({ name }) => name));
        const own = await files.describeStaged(training.number);
        if (own.every(({ name }) => published.has(name))) files.dropStaged(training.number);
      } else if (wanted.keepsOwn !== true) {
        const fetch = (file: TrainingFile, path: string): Promise<boolean> => this.#fetch(wanted, file, path, signal);
        if (!(await files.completeStaged(training, fetch, this.#wantsListedFiles))) return false;
      }
      this.release(training);
      return true;
    });
  }

  /** Gives the owner the staged results of a training. */
  release(training: TrainingEntry): void {
    if (!this.#files.releaseStaged(training)) return;
    this.#member.log.say('info', `the model of training ${training.number} is in ${this.#files.modelFolder(training)}`);
  }

  /** A full disk does not end the node: its steward orders the transfer again. */
  async #tryToStore(subject: string, transfer: () => Promise<boolean>): Promise<boolean> {
    try {
      return await transfer();
    } catch (error) {
      const line = `cannot store ${subject}, and keeps trying: ${(error as Error).message}`;
      if (!this.#warned.has(subject)) this.#member.log.say('warn', line);
      this.#warned.add(subject);
      return false;
    }
  }

  /** Asks each peer once. False if none has given all of the file. */
  async #fetch({ training, peers }: Wanted, file: TrainingFile, path: string, signal: AbortSignal): Promise<boolean> {
    for (const peer of peers) {
      const pieceAt = async (offset: number): Promise<Uint8Array | undefined> => {
        const piece = await this.#member.ask(
          peer,
          pieceQuestion,
          { number: training.number, file: file.name, offset },
          signal,
        );
        return piece instanceof Uint8Array ? piece : undefined;
      };
      if (await receiveFile(path, file, pieceAt)) return true;
    }
    return false;
  }
}
