/** The adversary that runs a user's attack, which `wrap` names by the path of its file. */
import type {
  AdversaryDefinition,
  AttackFile,
  FileAdversaryMaker,
} from '../../../authoring/actors/adversaries/define.ts';
import type { InputEvent } from '../../../kernel/contract.ts';
import { UserMistake } from '../../../kernel/user-code/user-calls.ts';
import { createAbort, RunAborted } from '../../../kernel/verdicts/aborts.ts';
import { findOwnAttack } from '../../../ml/attacks/own-attack.ts';
import { sumsSecurely } from '../../../protocols/learning/private-training/options.ts';
import { makeWorkerForger } from './forged-trainings.ts';
import type { Forgery } from './forger.ts';

function describeMissingExport({ path, module }: AttackFile): string | undefined {
  try {
    if (module !== undefined) findOwnAttack(path, module.exports);
    return undefined;
  } catch (error) {
    if (error instanceof UserMistake) return error.message;
    throw error;
  }
}

/** A run with a faulty attack would judge the rule against something that the user did not mean. */
function abortOnMistake(event: InputEvent): void {
  const { mistake } = (event['result'] ?? {}) as { readonly mistake?: string };
  if (mistake !== undefined) throw new RunAborted(createAbort('attackFile', mistake));
}

/**
 * Makes a forgery of a user's attack file. `makeAdversary` is how a role turns forgeries into adversaries, and
 * `canOverhear` tells whether these can see honest updates in a scenario.
 */
export function attackByFile(
  makeAdversary: (forgery: Forgery) => AdversaryDefinition,
  canOverhear: (sections: AttackFile['sections']) => boolean,
): FileAdversaryMaker {
  return (file) => {
    const { path, module, sections, nodes, liars } = file;
    const readsHonest = canOverhear(sections) && file.options.patience !== 0;
    const adversary = makeAdversary({
      name: 'file',
      about: `Sends what ${path} returns.`,
      readsHonest,
      needsNoData: true,
      // An attack file may choose its rows in each round, and a `rowsFactor` tells the committee to take them.
      reads: { options: {}, rowsFactor: 1 },
      refuses: () => describeMissingExport(file),
      attack: ({ options = {} }) => ({
        name: 'file',
        file: path,
        module: module!.id,
        options,
        alone: readsHonest ? null : { workers: nodes, liars },
      }),
    });
    return {
      ...adversary,
      name: path,
      roles: null,
      notice(memory, event, stamp) {
        abortOnMistake(event);
        return adversary.notice!(memory, event, stamp);
      },
    };
  };
}

/** Runs a user's attack on workers of federated rounds. It overhears honest updates unless secure sums mask them. */
export const attackWorkerByFile: FileAdversaryMaker = attackByFile(
  makeWorkerForger,
  ({ training = {} }) => !sumsSecurely(training),
);
