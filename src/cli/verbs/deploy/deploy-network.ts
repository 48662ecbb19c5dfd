/**
 * `orrery deploy SCENARIO --target compose|kubernetes|systemd --out DIR`: files that run a scenario as a live
 * network, and the keys of its nodes.
 *
 * It starts nothing and connects to no cluster. src/deploy has the contents of the files; the keys and the
 * user's edits in DIR are kept.
 */
import { join } from 'node:path';
import { routeFileOf, routeText, type CarrierRoute } from '../../../authoring/protocols/roster/route.ts';
import type { RosterEntry } from '../../../authoring/protocols/roster/signed-roster.ts';
import { rosterEntries } from '../../../deploy/edited-files.ts';
import { componentLettersMore } from '../../../deploy/kubernetes-sets.ts';
import { objectName } from '../../../deploy/kubernetes-target.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { counted, printable } from '../../../kernel/text/plain-words.ts';
import { unappliedKeyNotes } from '../../../live/service/configuration/unapplied-keys.ts';
import { hostedOf } from '../../../live/service/control/role-operations.ts';
import { usesLinks } from '../../../live/service/network/member-links.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { dutiesOf, isOperated } from '../../../scenario/invitations/first-roster.ts';
import { deploymentProblems, deploymentRefusals, deploymentWarnings } from '../../../scenario/live-refusals.ts';
import { isDialled } from '../../../scenario/machines/invited-machines.ts';
import { fixedRosterProblems } from '../../../scenario/machines/joining-refusals.ts';
import { routeOf } from '../../../scenario/machines/route-scenario.ts';
import { listMisbehaviourWarnings, whyNotHonest } from '../../../scenario/misbehaviours.ts';
import { toAsciiName } from '../../../scenario/name.ts';
import { problemText } from '../../../scenario/problems.ts';
import { readText } from '../../../scenario/read-text.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import { copyScenario } from '../../../scenario/stored/deployed-copy.ts';
import { warningText } from '../../../scenario/warnings.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import {
  imageOf,
  isOwnRepository,
  keepSecretsOutOfGit,
  loadForDeployment,
  refuseForeignFolder,
  reportDeployment,
} from '../../../terminal/deployment-folder.ts';
import { changeFolder, contentOf, readRecord, rosterNamesIn } from '../../../terminal/deployment-record.ts';
import type { DeployFlags, Surroundings } from '../../../terminal/surroundings.ts';
import { codeOverrides } from './deployed-code.ts';
import { checkCarriedTimeouts } from './deployed-timeouts.ts';
import { withVolumes } from './deployed-volumes.ts';
import { dataWordsOf, describeApproval, findData, listRolesWithoutSite, prepareIfPossible } from './deployment-data.ts';
import { chooseKeys, type ChosenKeys } from './deployment-keys.ts';
import { describePolicies, placePolicies, readRehearsedPolicies } from './deployment-policies.ts';
import { addedBySystems, withAddedFiles } from './deployment-systems.ts';
import { networkTarget } from './network-targets.ts';
import { signedDeployment } from './signed-deployment.ts';

/** Writes the files of a live network, and the missing keys. */
export async function deployNetwork(
  scenarios: readonly string[],
  flags: DeployFlags,
  surroundings: Surroundings,
): Promise<number> {
  const [file, second] = scenarios;
  if (second !== undefined) {
    throw new CommandRefused(`a live network runs one scenario: leave out ${second}, or deploy it by itself`);
  }
  refuseForeignFolder(flags.out);
  const asWritten = await loadForDeployment(file!, flags, surroundings, { isDeployed: true });
  const { text: scenarioText, continues } = await copyScenario(await textOf(file!), asWritten, flags.out);
  // Summaries and shares must fit the values with which the nodes will read the copy.
  const asCopied = { isDeployed: true, text: scenarioText, underWay: {} };
  const loaded = continues ? await loadForDeployment(file!, flags, surroundings, asCopied) : asWritten;
  for (const note of loaded.notes) surroundings.terminal.words(note);
  const [unsafe] = deploymentProblems(loaded);
  if (unsafe !== undefined) throw new CommandRefused(problemText(unsafe));
  for (const note of unappliedKeyNotes(loaded, 'deployment')) surroundings.terminal.words(note);
  const dishonest = flags.withAttackers === true ? undefined : whyNotHonest(loaded);
  if (dishonest !== undefined) throw new CommandRefused(dishonest);
  for (const warning of listMisbehaviourWarnings(loaded)) surroundings.terminal.words(warning);
  const { scenario, registry } = loaded;
  const policies = await readRehearsedPolicies(loaded, file!, surroundings.terminal);
  const data = await findData(loaded, file!, flags, surroundings.terminal);
  await checkCarriedTimeouts(loaded, data, surroundings.terminal);
  const duties = dutiesOf(registry);
  const signed = signedDeployment({ scenario, registry, flags, pemOf: (node) => keys.pemOf(node), route: () => route });
  const [unfixed] = fixedRosterProblems(loaded, { isRosterSigned: signed !== undefined });
  if (unfixed !== undefined) throw new CommandRefused(problemText(unfixed));
  const nodes = signed?.ownNodes ?? scenario.nodes;
  const own = new Set(nodeIdsOf(nodes));
  const invited = nodeIdsOf(scenario.nodes).filter((id) => !own.has(id));
  const [unworkable] = deploymentRefusals(loaded, invited);
  if (unworkable !== undefined) throw new CommandRefused(problemText(unworkable));
  for (const warning of deploymentWarnings(loaded)) surroundings.terminal.words(warningText(warning));
  const dataWords = dataWordsOf(data, loaded, flags, own);
  const listens = (id: NodeId): boolean => (signed === undefined ? usesLinks(loaded, id) : isDialled(id, loaded));
  const plan = {
    name: nameOf(scenario, flags, data.shares !== undefined),
    scenario: file!,
    image: imageOf(flags, 'orrery-node:latest'),
    memoryMib: flags.memory === undefined ? undefined : mebibytesOf(flags.memory),
    nodes,
    machines: scenario.machines,
    ...(scenario.carry && { unlinked: new Set(nodeIdsOf(scenario.nodes).filter((id) => !listens(id))) }),
    duties,
    signed,
    operated: [...registry.roles.values()]
      .filter((role) => isOperated(role) || hostedOf(role) !== undefined)
      .map(({ name }) => name),
    scenarioText,
    overrides: [...flags.set, ...codeOverrides(loaded, file!, flags.target)],
    folder: flags.out,
    isCheckout: isOwnRepository(),
    needsData: false,
    dataWords: [...dataWords, ...describeApproval(loaded)],
    rolesWithoutSite: listRolesWithoutSite(loaded),
  };
  const target = networkTarget(plan, flags, { file: file!, loaded, data, paths: [] });
  const record = withVolumes(readRecord(flags.out), { ...plan, shares: target.shares ?? new Map() }, flags);
  const keys: ChosenKeys = chooseKeys(flags.out, record, nodeIdsOf(plan.nodes), target.keyCopies);
  const prepare = () => prepareIfPossible(loaded, file!, data, surroundings.terminal);
  const systemAdditions = await addedBySystems(loaded, keys, flags.out, prepare);
  const route: CarrierRoute | undefined = signed && routeOf(loaded, systemAdditions.files);
  const routeFiles = route === undefined ? [] : [[routeFileOf('roster.json'), routeText(route)] as const];
  const added = { ...systemAdditions, files: new Map([...systemAdditions.files, ...routeFiles]) };
  const policyFiles = placePolicies(policies, (node) => target.folderOfNode?.(node));
  const ownFiles = new Map([...target.otherFiles, ...policyFiles, ...target.files(keys.publicKeys, added)]);
  const files = withAddedFiles(ownFiles, added);
  const formerEntries = entriesIn(flags.out, rosterNamesIn(flags.out));
  const changed = changeFolder(flags.out, { ...record, keys: keys.history }, files, () => {
    keepSecretsOutOfGit(flags.out);
    keys.save();
    signed?.saveInvitations();
    target.prepareSecrets();
  });
  target.handOverShares?.();
  const written = rosterNamesIn(flags.out).filter((name) => files.has(name));
  const moves = describeMoves(formerEntries, entriesIn(flags.out, written));
  return reportDeployment(
    files.size,
    [
      ...keys.words,
      ...changed,
      ...moves,
      ...(signed?.words ?? []),
      ...target.words,
      ...added.words,
      ...dataWords,
      ...describePolicies(policyFiles, flags.out),
    ],
    flags,
    surroundings,
  );
}

const entriesIn = (folder: string, rosters: readonly string[]): RosterEntry[] =>
  rosters.flatMap((name) => rosterEntries(contentOf(join(folder, name)) ?? '') ?? []);

/** Warns of nodes that keep none of their addresses, as when a repeated command lacks the `--port` of the first. */
function describeMoves(former: readonly RosterEntry[], present: readonly RosterEntry[]): string[] {
  const formerById = Map.groupBy(former, ({ id }) => id);
  const moves = present.flatMap(({ id, addresses = [] }) => {
    const before = formerById.get(id)?.flatMap((entry) => entry.addresses ?? []) ?? [];
    const hasMoved = before.length > 0 && addresses.length > 0 && !addresses.some((one) => before.includes(one));
    return hasMoved ? [`${id} from ${before[0]} to ${addresses[0]}`] : [];
  });
  if (moves.length === 0) return [];
  const what = `this deployment moves ${counted(new Set(moves).size, 'node')}, such as ${printable(moves[0]!)}`;
  return [`warning: ${what}. If you did not mean that, deploy again with --host and --port as before.`];
}

/** Maximum length of a StatefulSet's name: a label of its pods contains it, with a dash and ten more letters. */
const setLettersMax = 52;
const roleLettersMax = 40;

/** A name that is short enough for every object's name to be a DNS label, with any of the roles in it. */
function nameOf({ name, nodes, machines }: ResolvedScenario, { target }: DeployFlags, hasShares: boolean): string {
  const longest = Object.keys(nodes).reduce((one, other) => (other.length > one.length ? other : one), '');
  const added = (machines !== undefined || hasShares) && target === 'kubernetes' ? componentLettersMore : 0;
  if (longest.length > roleLettersMax - added) {
    throw new CommandRefused(`the role ${longest} has a name of more than ${roleLettersMax - added} letters`);
  }
  const lettersMax = setLettersMax - 1 - longest.length - added;
  const label = objectName(toAsciiName(name, lettersMax), lettersMax);
  // The name of a Service begins with a letter (RFC 1035).
  return target === 'kubernetes' && /^\d/u.test(label) ? objectName(`orrery-${label}`, lettersMax) : label;
}

function mebibytesOf(memory: string): number {
  const [, number, unit] = /^(\d{1,6})([MG])i$/u.exec(memory) ?? [];
  if (number === undefined) throw new CommandRefused(`--memory ${memory} is not a quantity such as 512Mi or 1Gi`);
  return Number(number) * (unit === 'G' ? 1_024 : 1);
}

async function textOf(file: string): Promise<string> {
  const read = await readText(file);
  if (read.kind === 'refused') throw new CommandRefused(problemText(read.problems[0]!));
  return read.text;
}
