/**
 * The bundles that the owner has installed. Every task that computes with a model is begun here, and gets the code of a
 * bundle only while its installation holds.
 */

import type { ValueMap } from '../../../kernel/codec.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import { findModelCode, hasModel, trainerModel } from '../../../protocols/learning/learner/installed-models.ts';
import { isPieceName, stopBundles } from '../../../protocols/peers/bundles/acts.ts';
import { installedCodeOf } from '../../../protocols/peers/bundles/code.ts';
import { requestError } from '../../../protocols/peers/requests/messages.ts';
import { orderedModelOf, type Allowed, type Settings } from '../../../protocols/peers/training/rules.ts';
import type { PeerTask, WithBundle } from '../../../protocols/peers/training/tasks.ts';
import { after, computeThen, continuation, gather, isError, resume, saveThen, type Fallible } from './continuations.ts';
import {
  addToLog,
  change,
  entriesOf,
  whyModelIsRefused,
  type Continuation,
  type Installation,
  type WorkNode,
} from './state.ts';

/** Whether `orrery peer start` was given a model of this name, which overrides a bundle's model of that name. */
export const isGivenAtStart = ({ state }: WorkNode, model: string): boolean =>
  findModelCode(state.allowed ?? {}, model) !== null;

/** Whether the sender has replaced the bundle by other files since the owner installed it. */
export const hasChanged = ({ state }: WorkNode, { source, digest }: Installation): boolean =>
  source !== null && state.bundles[source]?.root !== digest;

/** The installation of a model, whether or not it still holds. */
export const installationNamed = ({ state: { installed = {} } }: WorkNode, model: string): Installation | undefined =>
  Object.hasOwn(installed, model) ? installed[model] : undefined;

/** The installation from which the model of these settings would come. */
export function findInstallation(node: WorkNode, settings: Settings): Installation | undefined {
  const model = orderedModelOf(settings);
  return typeof model !== 'string' || isGivenAtStart(node, model) ? undefined : installationNamed(node, model);
}

/** Gives a text that is equal for installations that run the same code. */
export const identifyCode = ({ digest, entry }: Installation): string => JSON.stringify([digest, entry]);

/** The code with which a task builds the model of these settings. */
export function allowedCodeOf(node: WorkNode, settings: Settings): Allowed {
  const installation = findInstallation(node, settings);
  return installation === undefined ? (node.state.allowed ?? {}) : installedCodeOf(installation);
}

/** The command that installs a bundle. Sentences with it are short, because a result keeps 200 characters of each. */
const installCommand = (digest: string, model: string): string =>
  `orrery peer bundle install ${digest} ${model === trainerModel ? '--trainer COMMAND' : '--model FILE'}`;

/** Why a worker cannot train a model without another installation; undefined if no bundle is concerned. */
function explainMissingBundle(
  { state }: WorkNode,
  model: string,
  coordinator: string,
  wanted?: string,
): string | undefined {
  const notInstalled = (digest: string): string =>
    `the peer's owner has not installed the bundle, and must run: ${installCommand(digest, model)}`;
  if (wanted !== undefined) {
    return Object.values(state.bundles).some(({ root }) => root === wanted)
      ? notInstalled(wanted)
      : `it lacks the bundle ${wanted}: run orrery peer bundle send, and let its owner install it`;
  }
  const sent = entriesOf(state.bundles, `${coordinator}/`).filter(([name]) => !isPieceName(name));
  if (sent.length === 0) return undefined;
  return notInstalled(sent.length === 1 ? sent[0]![1].root : 'DIGEST');
}

/** Why this node does not compute the model of a training, and what to do; undefined if it does. */
export function whyModelCannotRun(
  node: WorkNode,
  settings: Settings,
  coordinator: string = node.key,
): string | undefined {
  const model = orderedModelOf(settings);
  if (typeof model !== 'string') return whyModelIsRefused(node, settings);
  const isWorker = coordinator !== node.key;
  const wanted = settings.named?.bundle;
  const installation = findInstallation(node, settings);
  if (installation === undefined) {
    const lacksModel = isWorker && !hasModel(node.state.allowed ?? {}, model);
    const missing = lacksModel ? explainMissingBundle(node, model, coordinator, wanted) : undefined;
    return missing ?? whyModelIsRefused(node, settings);
  }

  if (hasChanged(node, installation)) {
    const digest = node.state.bundles[installation.source!]?.root ?? 'DIGEST';
    return `the installed bundle has changed, so the peer's owner must run: ${installCommand(digest, model)}`;
  }
  if (wanted === installation.digest) return undefined;
  if (isWorker) return wanted === undefined ? undefined : explainMissingBundle(node, model, coordinator, wanted);
  return settings.built === undefined
    ? undefined
    : `the training began with other code of the model ${model}: install that again, or start with \`fresh\``;
}

/** Computes a task with the model of these settings. The owner may have withdrawn that model since it was asked for. */
export function computeWithModel<Input extends ValueMap>(
  node: WorkNode,
  { settings, coordinator }: { readonly settings: Settings; readonly coordinator?: string },
  task: PeerTask<WithBundle<Input>, unknown>,
  input: NoInfer<Input>,
  next: Continuation,
): void {
  const refusal = whyModelCannotRun(node, settings, coordinator);
  if (refusal !== undefined) return resume(node, next, requestError('failed', refusal));
  const installation = findInstallation(node, settings);
  if (installation === undefined) return computeThen(node, task, input, next);
  const { digest, archive, entry } = installation;
  computeThen(node, task, { ...input, bundle: { digest, archive, entry } }, next);
}

const ignored = continuation<null>('ignored', () => {});

/** Ends the processes of bundles. A bundle that is still installed starts again with its next task. */
export function stopBundleCode(node: WorkNode): void {
  node.vault(ignored(null), stopBundles.call({}));
}

type Withdrawal = { readonly model: string; readonly next: Continuation };

const withdrawalRetryDelay = 5 * microsPerSecond;

/** Removes the record of an installation. Since a restart would bring it back, a failed save is repeated. */
function saveWithdrawal(node: WorkNode, withdrawal: Withdrawal): void {
  saveThen(node, `installed/${withdrawal.model}`, null, withdrawalSaved(withdrawal));
}

const withdrawalSaved = continuation('withdrawalSaved', (node, { model, next }: Withdrawal, outcome: Fallible) => {
  if (isError(outcome)) after(node, `withdrawal/${model}`, withdrawalRetryDelay, withdrawalDue(model));
  resume(node, next, outcome);
});

const withdrawalDue = continuation('withdrawalDue', (node, model: string) => {
  if (installationNamed(node, model) === undefined) saveWithdrawal(node, { model, next: ignored(null) });
});

/** Ends an installation at once. `next` follows when that is on the disk, or when the first save has failed. */
export function uninstall(node: WorkNode, model: string, next: Continuation = ignored(null)): void {
  const { [model]: installation, ...installed } = node.state.installed!;
  change(node, { installed });
  stopBundleCode(node);
  addToLog(node, `uninstalled the model ${model}`);
  node.observe('bundle-uninstalled', { model, digest: installation!.digest });
  saveWithdrawal(node, { model, next });
}

/** The installations of a received bundle, by its key in `bundles`. */
export const installationsOf = ({ state }: WorkNode, source: string): [model: string, installation: Installation][] =>
  entriesOf(state.installed ?? {}).filter(([, installation]) => installation.source === source);

/** A successful save gives null, which `gather` would take for a missing reply. */
const withdrawalEnded = continuation('withdrawalEnded', (node, next: Continuation, outcome: Fallible) =>
  resume(node, next, outcome ?? {}),
);

const withdrawalsEnded = continuation('withdrawalsEnded', (node, next: Continuation, outcomes: readonly ValueMap[]) =>
  resume(node, next, outcomes.find(isError) ?? null),
);

/** Ends the installations of a received bundle that is being removed. `next` gets the first failure of a save. */
export function uninstallBundle(node: WorkNode, source: string, next: Continuation): void {
  gather(
    node,
    installationsOf(node, source),
    ([model], ended) => uninstall(node, model, withdrawalEnded(ended)),
    withdrawalsEnded(next),
  );
}
