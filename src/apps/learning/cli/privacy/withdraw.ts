/** `orrery privacy revoke`, `delete` and `reset`. */
import { counted } from '../../../../kernel/text/plain-words.ts';
import { isVaultLost } from '../../../../live/node/storage/vault-mark.ts';
import { resetSiteAccount } from '../../../../protocols/learning/private-training/site-budget.ts';
import { resetSpending } from '../../../../protocols/learning/private-training/step-count.ts';
import { forgetRounds } from '../../../../protocols/learning/secure-sum/client.ts';
import {
  applyRevocation,
  type Revocation,
  type RevocationInput,
} from '../../../../protocols/personal-data/revocation.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { now, readOneConsent } from './document-files.ts';
import { nameOf } from './flag-values.ts';
import { revokeAtRunning, type ControlFlags } from './running-node.ts';
import {
  blobOfRows,
  findWorkerFolder,
  isOfTraining,
  StoppedWorker,
  workerFoldersIn,
  workerOf,
  WorkerRunning,
} from './worker-folder.ts';

const listingWords = '`orrery privacy spent` lists the persons';
const learnedWords = 'Models, checkpoints and updates keep what they learned from these rows.';

/** The flags that `revoke` and `delete` share. */
export type WithdrawalFlags = ControlFlags & { readonly withdrawal?: string };

const readRequest = (subject: string, { withdrawal }: WithdrawalFlags): RevocationInput => ({
  subject: nameOf('The subject', subject),
  ...(withdrawal !== undefined && { withdrawal: JSON.stringify(readOneConsent(withdrawal)) }),
});

/** Undefined if the node is running. */
function revokeAtStopped(folder: string, input: RevocationInput): readonly Revocation[] | undefined {
  let worker: StoppedWorker | undefined;
  try {
    worker = new StoppedWorker(folder);
    return worker.change((vault) => applyRevocation(vault, input, now()).revocations);
  } catch (error) {
    if (error instanceof WorkerRunning) return undefined;
    throw error;
  } finally {
    worker?.close();
  }
}

export async function revoke(
  subject: string,
  given: string,
  flags: WithdrawalFlags & { readonly dataProduct?: string },
  { terminal }: Surroundings,
): Promise<number> {
  const only = flags.dataProduct === undefined ? null : nameOf('--data-product', flags.dataProduct);
  const input = { ...readRequest(subject, flags), ...(only !== null && { dataProduct: only }) };
  const folder = findWorkerFolder(given);
  const revocations = revokeAtStopped(folder, input) ?? (await revokeAtRunning(folder, input, flags, terminal));
  if (revocations.length === 0) {
    throw new CommandRefused(
      `${folder} has no consent of ${subject}${only === null ? '' : ` to ${only}`}: ${listingWords}`,
    );
  }
  for (const { dataProduct, isNew } of revocations) {
    terminal.result(`The consent of ${subject} to ${dataProduct} ${isNew ? 'is' : 'was already'} revoked.`);
  }
  terminal.result(
    `No further round uses the rows. They stay stored, encrypted, until \`orrery privacy delete\`. ${learnedWords}`,
  );
  return exitCodes.pass;
}

function destroyKey(
  input: RevocationInput,
  folder: string,
  worker: StoppedWorker,
): { hadKey: boolean; isEnrolled: boolean } {
  // A copied folder may lack its vault. Delete the person's rows anyway.
  if (isVaultLost(folder)) return { hadKey: false, isEnrolled: false };
  const { revocations, isErased } = worker.change((vault) => applyRevocation(vault, input, now()));
  return { hadKey: isErased === true, isEnrolled: revocations.length > 0 };
}

/** Deletes at a stopped node, or else through the running one. Returns whether it knew the person. */
async function deleteAt(
  input: RevocationInput,
  folder: string,
  flags: ControlFlags,
  terminal: Terminal,
): Promise<boolean> {
  try {
    return await deleteIn(input, folder, terminal.result);
  } catch (error) {
    if (!(error instanceof WorkerRunning)) throw error;
  }
  const isKnown = (await revokeAtRunning(folder, input, flags, terminal)).length > 0;
  const done = `the key of ${input.subject} is destroyed, so the running node can no longer read the rows`;
  terminal.result(`${folder}: ${isKnown ? done : `it has no key of ${input.subject}`}.`);
  return isKnown;
}

/** Returns whether the folder knew the person. The key goes first, so that damaged records cannot keep it alive. */
async function deleteIn(input: RevocationInput, given: string, say: (line: string) => void): Promise<boolean> {
  const { subject } = input;
  const folder = findWorkerFolder(given);
  const worker = new StoppedWorker(folder);
  try {
    const { hadKey, isEnrolled } = destroyKey(input, folder, worker);
    say(`${folder}: ${hadKey ? `the key of ${subject} is destroyed` : `it has no key of ${subject}`}.`);
    const before = worker.enrolled();
    if (before === undefined) {
      throw new CommandRefused(`the rows in ${folder} are damaged or of a later Orrery, and stay as they are`);
    }
    const kept = before.rows.filter((one) => one.subject !== subject);
    const hadRows = kept.length < before.rows.length;
    // Also when the rows are gone, since an earlier attempt may have ended before it compacted the file.
    if (hadRows || (isEnrolled && worker.hasRecords)) await worker.keepRows(blobOfRows(kept, before.encodings));
    if (hadRows) say(`${folder}: the encrypted rows are removed.`);
    return hadKey || isEnrolled || hadRows;
  } finally {
    worker.close();
  }
}

/** A folder that fails does not keep the key alive in the others. */
export async function deleteEverywhere(
  subject: string,
  folders: readonly string[],
  { terminal }: Surroundings,
  flags: WithdrawalFlags = {},
): Promise<number> {
  const input = { ...readRequest(subject, flags), delete: true };
  const failed: string[] = [];
  let isKnown = false;
  for (const folder of folders.flatMap(workerFoldersIn)) {
    try {
      isKnown = (await deleteAt(input, folder, flags, terminal)) || isKnown;
    } catch (error) {
      if (!(error instanceof CommandRefused) && (error as Error).name !== 'FolderRefused') throw error;
      terminal.words(`orrery: ${(error as Error).message}`);
      failed.push(folder);
    }
  }
  if (isKnown) {
    terminal.result(
      `${learnedWords} Nothing is deleted from them, nor from copies of the vault that were not named here.`,
    );
  }
  if (failed.length > 0) {
    throw new CommandRefused(`the deletion is not complete: mend ${failed.join(', ')}, and repeat the command`);
  }
  if (!isKnown) throw new CommandRefused(`no folder knows ${subject}, so nothing was deleted: ${listingWords}`);
  terminal.result(`The pseudonym ${subject} stays in the vault, with the revoked consent and the budget.`);
  return exitCodes.pass;
}

/** A new folder would do the same, but would also refund every budget. */
export async function reset(given: string, { terminal }: Surroundings): Promise<number> {
  const folder = findWorkerFolder(given);
  const id = workerOf(folder, undefined);
  const worker = new StoppedWorker(folder);
  try {
    const steps = worker.change(resetSpending);
    if (steps > 0) {
      const effect = `artifacts of the next one with the same noise count its ${counted(steps, 'noisy step')} too`;
      terminal.words(`warning: ${id} has not seen all sites finish its training, so ${effect}.`);
    }
    await worker.removeRecords((key) => isOfTraining(id, key));
    worker.change(forgetRounds);
    if (worker.change(resetSiteAccount)) {
      terminal.words("warning: a site's account lacks what it spent after its backup: lower epsilonMax by that much.");
      terminal.words(
        'warning: artifacts of its next private training count one whole budget for that. ' +
          'If it was also reset after the backup, begin a new training.',
      );
    }
  } finally {
    worker.close();
  }
  terminal.result(`${id} can join another training. Its persons, consents and budgets are as they were.`);
  return exitCodes.pass;
}
