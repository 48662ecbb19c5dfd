/**
 * Decides with which code a node loads a training that brings some: that code, or what the node's owner has installed.
 *
 * Approval is the only guard. Once a node has loaded submitted code, that code can do whatever the node's user can.
 */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { assert } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { isModulePath } from '../../../kernel/user-code/modules.ts';
import type { LoadedScenario } from '../../../live/service/data/node-needs.ts';
import { takesNoCode } from '../../../protocols/learning/queue/rules.ts';
import { openScenario } from '../../../scenario/resolve.ts';
import { holdToApproved } from '../node/installed-digests.ts';
import { findScenarioCode, listScenarioCode, type ScenarioCode } from '../node/scenario-code.ts';
import { admitScenario, findInstalledCode, type Installation } from './installed-code.ts';
import { TrainingRefused } from './submission.ts';
import { findPackages, linkPackages, splitCode, writeCode, type SubmittedCode } from './submitted-code.ts';

interface Admission {
  readonly hasSummary: boolean;
  /** Set at the registrar, for a scenario that is to get today's defaults. */
  readonly isNew?: boolean;
  /** Whether the owner has been shown the code of this very training, and has approved it. */
  readonly isApproved?: boolean;
}

/** Code that a node will load only when its owner has approved it. */
export type UnapprovedCode = { readonly unapproved: SubmittedCode };

/** The refusal of a node that could load the training only with code which its owner does not take. */
function refuseCode({ node, policyProblem }: Installation, ofInstalled: TrainingRefused): TrainingRefused {
  const problem = { at: { file: 'the scenario' }, path: '', message: takesNoCode(node) };
  if (policyProblem !== undefined) {
    return new TrainingRefused([{ ...problem, message: `${node} cannot use its policy`, output: [policyProblem] }]);
  }
  return new TrainingRefused([problem, ...ofInstalled.problems]);
}

function isSameCode(installed: ScenarioCode, { files }: SubmittedCode): boolean {
  const own = listScenarioCode(installed).files.filter((file) => file.package === undefined);
  const sent = Object.values(files).map((text) => hash('sha256', text));
  return (
    own
      .map(({ sha256 }) => sha256)
      .sort()
      .join() === sent.sort().join()
  );
}

async function admitSubmitted(
  words: ValueMap,
  code: SubmittedCode,
  installation: Installation,
  admission: Admission,
): Promise<LoadedScenario> {
  const packages = findPackages(code, installation.folder);
  const opened = openScenario(JSON.stringify(words), 'the scenario');
  if (opened.kind === 'refused') throw new TrainingRefused(opened.problems);
  const folder = writeCode(installation.data, code);
  linkPackages(folder, packages);
  const written = findScenarioCode(opened.root, join(folder, 'scenario.json'));
  holdToApproved(written, listScenarioCode(written));
  const modules = Object.keys(code.files)
    .filter((path) => isModulePath(`./${path}`))
    .map((path) => `./${path}`);
  const submitted = {
    ...installation,
    folder,
    trainer: [...modules, ...written.commands],
    owner: undefined,
    isSubmitted: true,
  };
  return { ...(await admitScenario(words, admission.hasSummary, submitted, admission)), hasSubmittedCode: true };
}

/** As `admitScenario`, for a scenario that may bring code. Throws `TrainingRefused` and `FolderRefused`. */
export async function admitTraining(
  travelling: ValueMap,
  installation: Installation,
  admission: Admission,
): Promise<LoadedScenario | UnapprovedCode> {
  const { words, code } = splitCode(travelling);
  const admitInstalled = (): Promise<LoadedScenario> =>
    admitScenario(words, admission.hasSummary, installation, admission);
  if (code === undefined) return admitInstalled();
  if (words['roles'] !== undefined) {
    const message = 'a role could send anything, so it is never submitted: install it at each node, and send no code';
    throw new TrainingRefused([{ at: { file: 'the scenario' }, path: 'roles', message }]);
  }

  const installed = await admitInstalled().catch((error: unknown) => {
    if (error instanceof TrainingRefused) return error;
    throw error;
  });
  const { submittedCode } = installation;
  if (installed instanceof TrainingRefused) {
    if (submittedCode === 'never') throw refuseCode(installation, installed);
  } else if (submittedCode === 'never' || isSameCode(findInstalledCode(installed, installation), code)) {
    return installed;
  }

  if (submittedCode === 'always' || admission.isApproved === true) {
    return admitSubmitted(words, code, installation, admission);
  }
  // An owner should not read code that the site cannot run.
  findPackages(code, installation.folder);
  return { unapproved: code };
}

/** Whoever may submit at the registrar is the coordinator, so no approval is awaited there. */
export async function admitAtRegistrar(...given: Parameters<typeof admitTraining>): Promise<LoadedScenario> {
  const loaded = await admitTraining(...given);
  assert(!('unapproved' in loaded), 'the registrar takes all submitted code');
  return loaded;
}
