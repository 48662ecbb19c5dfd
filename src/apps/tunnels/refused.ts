import { listenWords } from '../../platform/system-words.ts';
import { problemText, type Problem } from '../../scenario/problems.ts';

/** A cause that the owner of a tunnel can fix. The message has a line for each problem. */
export class TunnelRefused extends Error {
  override readonly name = 'TunnelRefused';

  constructor(...problems: readonly Problem[]) {
    super(problems.map(problemText).join('\n'));
  }
}

export const fileRefused = (file: string, message: string): TunnelRefused =>
  new TunnelRefused({ at: { file }, path: '', message });

/** Turns the error of a listener into a problem of the line that names its address. */
export const refuseListening =
  (place: Pick<Problem, 'at' | 'path'>) =>
  (error: NodeJS.ErrnoException): never => {
    const words = listenWords[error.code ?? ''];
    if (words !== undefined) {
      throw new TunnelRefused({ ...place, message: `cannot listen there, because ${words}: choose another address` });
    }
    throw error.name === 'CarrierFailure'
      ? new TunnelRefused({ ...place, message: error.message.replace(/\.$/u, '') })
      : error;
  };
