/** `orrery privacy revoke`, `delete` and `reset`. */
import * as Schema from 'effect/Schema';
import { counted, printable } from '../../../../kernel/text/plain-words.ts';
import { isVaultLost } from '../../../../live/node/storage/vault-mark.ts';
import { NodeRefused } from '../../../../live/service/node-refused.ts';
import { fewOf } from '../../../../ml/data/own-samples.ts';
import { makeSpellingFinder } from '../../../../ml/data/persons/spelling.ts';
import { resetSiteAccount } from '../../../../protocols/learning/private-training/site-budget.ts';
import { markCountAsReset } from '../../../../protocols/learning/private-training/step-count.ts';
import { forgetRounds } from '../../../../protocols/learning/secure-sum/client.ts';
import {
  applyRevocation,
  Subject,
  type Revocation,
  type RevocationInput,
} from '../../../../protocols/personal-data/revocation.ts';
import { enrolledPersons, personalHandles } from '../../../../protocols/personal-data/store.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import { readLastSite, type SiteLocation } from '../../node/erased-persons.ts';
import { forgetHeldOut } from '../../node/held-out-record.ts';
import { logReset } from '../../node/release-log.ts';
import { eraseAtSite, findPersonColumn } from '../../node/site-erasure.ts';
import { now, readOneConsent } from './document-files.ts';
import { nameOf } from './flag-values.ts';
import { revokeAtRunning, siteOfFolder, type ControlFlags } from './running-node.ts';
import { describeSiteErasure } from './site-withdrawal.ts';
import {
  blobOfRows,
  findWorkerFolder,
  isOfTraining,
  isOwnSite,
  peek,
  StoppedWorker,
  workerFoldersIn,
  workerOf,
  WorkerRunning,
} from './worker-folder.ts';

const listingWords = '`orrery privacy spent` lists the persons';
const checkingWords = "compare the id with those in the site's files";
const learnedWords = 'Models, checkpoints and updates keep what they learned from these rows.';

/** The flags that `revoke` and `delete` share. */
export type WithdrawalFlags = ControlFlags & { readonly withdrawal?: string };

const readRequest = (subject: string, { withdrawal }: WithdrawalFlags): RevocationInput => ({
  subject,
  ...(withdrawal !== undefined && { withdrawal: JSON.stringify(readOneConsent(withdrawal)) }),
});

/** One request at the node with one folder. */
interface Request {
  readonly input: RevocationInput;
  readonly folder: string;
  /** Set if the request also concerns the node's own files. */
  readonly site: SiteLocation | undefined;
  readonly terminal: Terminal;
}

/** A request with a data product or a signed withdrawal does not concern a site, which has neither. Throws `CommandRefused`. */
async function requestAt(folder: string, input: RevocationInput, terminal: Terminal): Promise<Request> {
  const found = await siteOfFolder(folder, terminal);
  const site = input.dataProduct === undefined && input.withdrawal === undefined ? found : undefined;
  if (found !== undefined && site === undefined) {
    terminal.words(`warning: with --data-product or --withdrawal, the rows in the site's own files stay in use.`);
  }
  // A site's ids may be any short text. Every other subject must be a name, and `nameOf` refuses it if it is none.
  const isIdOfSite = site !== undefined && Schema.is(Subject)(input.subject);
  if (!isIdOfSite) nameOf('The subject', input.subject);
  return { input, folder, site, terminal };
}

const isOfSite = ({ files }: Revocation): boolean => files !== undefined;

/** Erases at the site of a node whose folder is locked. Throws `FolderRefused`. */
async function eraseAtStoppedSite(request: Request, isEnrolled: boolean): Promise<readonly Revocation[]> {
  const { input, folder, site } = request;
  return site === undefined ? [] : (await eraseAtSite(folder, site, input.subject, isEnrolled)).revocations;
}

/** Says what has happened at the site, unless the person is only an enrolled one. Returns whether the site knew them. */
async function reportSite(
  { input, folder, site, terminal }: Request,
  revocations: readonly Revocation[],
  isEnrolled: boolean,
): Promise<boolean> {
  if (site === undefined) return false;
  const erasure = revocations.find(isOfSite);
  if (erasure === undefined && isEnrolled) {
    const found = await findPersonColumn(site);
    if ('whyNone' in found) terminal.words(`warning: ${found.whyNone}.`);
    return false;
  }
  for (const line of describeSiteErasure(input.subject, folder, site, erasure)) terminal.result(line);
  return erasure !== undefined;
}

/** Another spelling may be another person, whose key cannot be brought back. So its consent is only revoked. */
function warnOfSpellings({ input: { subject }, folder, terminal }: Request): void {
  if (isVaultLost(folder)) return;
  const alike = peek(folder, (vault) => {
    const withKeys = enrolledPersons(vault).filter((person) => vault.get(personalHandles.key(person)) !== undefined);
    return makeSpellingFinder(withKeys.map((person) => person.subject))(subject);
  });
  if (alike.length === 0) return;
  const remedy = 'They are no longer used. To delete them too, repeat the command with that id';
  terminal.words(`warning: ${folder} has rows of ${fewOf(alike)}, which differs only in spelling. ${remedy}.`);
}

/** Revokes consent directly in the folder of a stopped node. Returns undefined if the node is running. */
async function revokeAtStopped(request: Request): Promise<readonly Revocation[] | undefined> {
  const { input, folder } = request;
  let worker: StoppedWorker | undefined;
  try {
    worker = new StoppedWorker(folder);
    const enrolled = worker.change((vault) => applyRevocation(vault, input, now()).revocations);
    return [...enrolled, ...(await eraseAtStoppedSite(request, enrolled.length > 0))];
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
  const productName = flags.dataProduct === undefined ? null : nameOf('--data-product', flags.dataProduct);
  const input = { ...readRequest(subject, flags), ...(productName !== null && { dataProduct: productName }) };
  const folder = findWorkerFolder(given);
  const request = await requestAt(folder, input, terminal);
  const revocations = (await revokeAtStopped(request)) ?? (await revokeAtRunning(folder, input, flags, terminal));
  const enrolled = revocations.filter((one) => !isOfSite(one));
  await reportSite(request, revocations, enrolled.length > 0);
  if (revocations.length === 0) {
    const advice = request.site === undefined ? listingWords : checkingWords;
    throw new CommandRefused(
      printable(`${folder} has no consent of ${subject}${productName === null ? '' : ` to ${productName}`}: ${advice}`),
    );
  }

  for (const { dataProduct, isNew } of enrolled) {
    terminal.result(`The consent of ${subject} to ${dataProduct} ${isNew ? 'is' : 'was already'} revoked.`);
  }
  const stored = 'No further round uses the rows. They stay stored, encrypted, until `orrery privacy delete`.';
  terminal.result(enrolled.length > 0 ? `${stored} ${learnedWords}` : learnedWords);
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

/** Where a node knew the person. */
type Known = { readonly isEnrolled: boolean; readonly isAtSite: boolean };

async function deleteAtRunning(request: Request, flags: ControlFlags): Promise<Known> {
  const { input, folder, site, terminal } = request;
  const revocations = await revokeAtRunning(folder, input, flags, terminal);
  const isEnrolled = !revocations.every(isOfSite);
  const done = `the key of ${input.subject} is destroyed, so the running node can no longer read the rows`;
  if (isEnrolled) terminal.result(`${folder}: ${done}.`);
  else if (site === undefined) terminal.result(`${folder}: it has no key of ${input.subject}.`);
  return { isEnrolled, isAtSite: await reportSite(request, revocations, isEnrolled) };
}

/** Returns whether the person was enrolled. The key goes first, so that damaged records cannot keep it alive. */
async function deleteEnrolled({ input, folder, site, terminal }: Request, worker: StoppedWorker): Promise<boolean> {
  const { subject } = input;
  const { hadKey, isEnrolled } = destroyKey(input, folder, worker);
  if (hadKey) terminal.result(`${folder}: the key of ${subject} is destroyed.`);
  else if (site === undefined) terminal.result(`${folder}: it has no key of ${subject}.`);
  const before = worker.enrolled();
  if (before === undefined) {
    throw new CommandRefused(`the rows in ${folder} are damaged or of a later Orrery, and stay as they are`);
  }
  const kept = before.rows.filter((one) => one.subject !== subject);
  const hadRows = kept.length < before.rows.length;
  // Also when the rows are gone, since an earlier attempt may have ended before it compacted the file.
  if (hadRows || (isEnrolled && worker.hasRecords)) await worker.keepRows(blobOfRows(kept, before.encodings));
  if (hadRows) terminal.result(`${folder}: the encrypted rows are removed.`);
  return hadKey || isEnrolled || hadRows;
}

/** Deletes a person's data directly in the folder of a stopped node. Returns undefined if the node is running. */
async function deleteAtStopped(request: Request): Promise<Known | undefined> {
  let worker: StoppedWorker | undefined;
  try {
    worker = new StoppedWorker(request.folder);
    const isEnrolled = await deleteEnrolled(request, worker);
    const revocations = await eraseAtStoppedSite(request, isEnrolled);
    return { isEnrolled, isAtSite: await reportSite(request, revocations, isEnrolled) };
  } catch (error) {
    if (error instanceof WorkerRunning) return undefined;
    throw error;
  } finally {
    worker?.close();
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
  const outcomes: Known[] = [];
  let advice = listingWords;
  for (const folder of folders.flatMap(workerFoldersIn)) {
    try {
      const request = await requestAt(findWorkerFolder(folder), input, terminal);
      if (request.site !== undefined) advice = checkingWords;
      outcomes.push((await deleteAtStopped(request)) ?? (await deleteAtRunning(request, flags)));
      warnOfSpellings(request);
    } catch (error) {
      if (!(error instanceof CommandRefused) && (error as Error).name !== 'FolderRefused') throw error;
      terminal.words(`orrery: ${(error as Error).message}`);
      failed.push(folder);
    }
  }

  const isEnrolled = outcomes.some((known) => known.isEnrolled);
  const isKnown = isEnrolled || outcomes.some(({ isAtSite }) => isAtSite);
  if (isKnown) {
    const copies = isEnrolled ? ', nor from copies of the vault that were not named here' : '';
    terminal.result(`${learnedWords} Nothing is deleted from them${copies}.`);
  }
  if (failed.length > 0) {
    throw new CommandRefused(`the deletion is not complete: mend ${failed.join(', ')}, and repeat the command`);
  }
  if (!isKnown) throw new CommandRefused(printable(`no folder knows ${subject}, so nothing was deleted: ${advice}`));
  if (isEnrolled) {
    terminal.result(`The pseudonym ${subject} stays in the vault, with the revoked consent and the budget.`);
  }
  return exitCodes.pass;
}

/** A new folder would do the same, but would also refund every budget. */
export async function reset(given: string, { terminal }: Surroundings): Promise<number> {
  const folder = findWorkerFolder(given);
  const id = workerOf(folder, undefined);
  const worker = new StoppedWorker(folder);
  try {
    if (isOwnSite(id)) logReset(folder);
    const steps = worker.change(markCountAsReset);
    if (steps > 0) {
      const effect = `artifacts of the next one with the same noise count its ${counted(steps, 'noisy step')} too`;
      terminal.words(`warning: ${id} has not seen all sites finish its training, so ${effect}.`);
    }
    await worker.removeRecords((key) => isOfTraining(id, key));
    worker.change(forgetRounds);
    if (readLastSite(folder) !== undefined) forgetHeldOut(folder);
    if (worker.change(resetSiteAccount)) {
      terminal.words("warning: a site's account lacks what it spent after its backup: lower epsilonMax by that much.");
      terminal.words(
        'warning: artifacts of its next private training count one whole budget for that. ' +
          'If it was also reset after the backup, begin a new training.',
      );
    }
  } catch (error) {
    throw error instanceof NodeRefused ? new CommandRefused(error.message) : error;
  } finally {
    worker.close();
  }
  terminal.result(`${id} can join another training. Its persons, consents and budgets are as they were.`);
  return exitCodes.pass;
}
