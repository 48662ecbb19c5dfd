/**
 * The checks of `orrery ready` that need evidence besides the deployment: simulated runs, a backup, a soak and a
 * release.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import { describeBackup } from '../../live/node/storage/backup.ts';
import { readSmallFile } from '../../platform/release/folder-files.ts';
import { ownPackageFolder, verifyRelease } from '../../platform/release/verify.ts';
import { shellWord } from '../../platform/user-shell.ts';
import { timeWords } from '../../run/soak/soak-verdict.ts';
import { readDataFiles } from '../../scenario/data/data-files.ts';
import { dataFoldersOf } from '../../scenario/data/data-folders.ts';
import { codeId, ownCodeId } from '../../scenario/identity.ts';
import { loadScenario } from '../../scenario/load.ts';
import { problemText } from '../../scenario/problems.ts';
import { ownRolesOf } from '../../scenario/roles/role-files.ts';
import type { Surroundings } from '../../terminal/surroundings.ts';
import type { Deployment } from './deployment.ts';
import { failed, passed, someOf, unchecked, unless, type Outcome } from './outcome.ts';

const usersAndEnd = [
  'nodes.light-client=2',
  'lightClients.transfers.payers=2',
  'ledger.balance=1000',
  'limits.virtualTime=20s',
];

/**
 * Validators alone, as `orrery chain init` writes them, have no users and no end. A scenario that plans its own run
 * stays as it is.
 */
function additionsTo({ scenario, words }: Deployment['loaded']): readonly string[] {
  const isIdle = Object.entries(scenario.nodes).every(([role, { length }]) => role === 'validator' || length === 0);
  return isIdle && ['limits', 'faults', 'chaos'].every((key) => words[key] === undefined) ? usersAndEnd : [];
}

/** `set` changes only this rehearsal: a deployed scenario may lack the users and the end that a simulation needs. */
export async function checkSimulation(
  deployment: Deployment,
  { seeds, set: given }: { seeds: number; set: readonly string[] },
  { engine, terminal }: Surroundings,
): Promise<Outcome> {
  const [node] = deployment.nodes;
  const set = [...additionsTo(deployment.loaded), ...given];
  const { scenario: file, set: own } = node!.configuration;
  const { systems, executeScenario } = await engine();
  const run = ['orrery run', shellWord(file), ...[...own, ...set].map((one) => `--set ${shellWord(one)}`)].join(' ');
  const remedy = `find the cause with \`${run}\`; --set gives the rehearsal other users, limits or expectations`;
  for (let seed = 1; seed <= seeds; seed += 1) {
    const loaded = await loadScenario({ file, overrides: [...own, ...set, 'world=sim', `seed=${seed}`], systems });
    if (loaded.kind === 'refused') return failed(loaded.problems.map(problemText), remedy);
    const { scenario, registry, place } = loaded;
    const data = await readDataFiles(scenario, registry, place, dataFoldersOf(terminal.environment));
    if (data.kind === 'refused') {
      return failed(data.problems.map(problemText), 'put the data files where the nodes look for them');
    }
    try {
      const {
        verdict: { verdict, findings },
      } = await executeScenario(scenario, registry, {
        scenarioFile: file,
        files: data.files,
        signal: terminal.interrupted,
        onProgress: () => {},
        twice: false,
        replayLine: '',
      });
      const found = findings.slice(0, 3).map(({ property, message }) => `${property}: ${message}`);
      if (verdict !== 'pass') return failed([`seed ${seed} ends as ${verdict}`, ...found], remedy);
    } catch (error) {
      if (!(error instanceof SectionRefused)) throw error;
      return failed([problemText({ ...place(error.path), message: error.message })], remedy);
    }
  }
  return passed(
    `the scenario passes with ${counted(seeds, 'seed')}${set.length === 0 ? '' : `, changed by ${set.join(', ')}`}`,
  );
}

const hasRule = ({ loaded: { registry } }: Deployment, id: string): boolean =>
  registry.roles.get(parseNodeId(id)!.role)?.recovery !== undefined;

/**
 * Checks that every role can be backed up and restored. This is a separate check, so that waiving it does not excuse a
 * missing or damaged backup of the other nodes.
 */
export function checkRecovery(deployment: Deployment): Outcome {
  const ids = deployment.peers.map(({ id }) => id).filter((id) => !hasRule(deployment, id));
  if (ids.length === 0) return passed('every role can be backed up and restored');
  const remedy =
    'keep a copy of their keys, read in docs/operate/recovery.md what they lose with a disk, and waive this check';
  return failed([`the roles of ${someOf(ids)} can be neither backed up nor restored`], remedy);
}

/** A backup counts for a node only if `orrery restore` would take it. */
export function checkBackups(deployment: Deployment, folders: readonly string[], ageUsMax: number): Outcome {
  const remedy = 'run `orrery backup`, and name its folder with --backup; give one for each machine';
  const able = deployment.peers.filter(({ id }) => hasRule(deployment, id));
  if (able.length === 0) return passed('no role here can be backed up');
  if (folders.length === 0) return unchecked('no backup was named', remedy);
  const backups = folders.map((folder) => ({ folder, ...describeBackup(folder) }));
  const held = new Set(
    backups
      .flatMap((backup) => (backup.kind === 'valid' ? backup.nodes : []))
      .filter(({ scenario }) => scenario === deployment.loaded.scenario.name)
      .map(({ node, publicKey }) => `${node} ${publicKey}`),
  );
  const lacking = able.filter(({ id, publicKey }) => !held.has(`${id} ${toHex(publicKey)}`)).map(({ id }) => id);
  return unless(
    [
      ...backups.flatMap((backup) =>
        backup.kind === 'refused'
          ? [backup.words]
          : [
              ...(backup.ageMs * 1_000 > ageUsMax ? [`${backup.folder} is older than ${timeWords(ageUsMax)}`] : []),
              ...(backup.nodes.some(({ takenAtMs }) => takenAtMs > Date.now())
                ? [`${backup.folder} is later than this machine's clock`]
                : []),
              ...(backup.isPrivate ? [] : [`${backup.folder} holds keys, and other users may enter it`]),
            ],
      ),
      ...(lacking.length === 0
        ? []
        : [`no backup holds ${someOf(lacking)} with the scenario and the key of this deployment`]),
    ],
    remedy,
    passed(`${able.length} of ${deployment.peers.length} nodes are in backups that are whole, private and recent`),
  );
}

const soakIn = Schema.decodeUnknownOption(
  Schema.fromJsonString(
    Schema.Struct({
      format: Schema.Literal(1),
      kind: Schema.Literal('soak'),
      verdict: Schema.String,
      code: Schema.NonEmptyString,
      seconds: Schema.Finite,
      networks: Schema.Array(
        Schema.Struct({
          name: Schema.String,
          faults: Schema.Finite,
          ownCode: Schema.optionalKey(Schema.Array(Schema.String)),
        }),
      ),
      trends: Schema.Array(Schema.Struct({ network: Schema.String, subject: Schema.String })),
    }),
  ),
);

const rolesOf = (nodes: readonly string[]): Set<string> =>
  new Set(nodes.flatMap((node) => parseNodeId(node)?.role ?? []));

export function checkSoak(
  { peers, nodes, loaded }: Deployment,
  folder: string | undefined,
  timeUsMin: number,
): Outcome {
  const remedy =
    'run `orrery soak` with this version, with faults and with every role of the deployment, and name its folder with --soak';
  if (folder === undefined) return unchecked('no soak was named', remedy);
  const file = join(folder, 'verdict.json');
  const read = existsSync(file) ? soakIn(readSmallFile(file).toString()) : undefined;
  if (read?._tag !== 'Some') return failed([`${folder} holds no verdict of a soak`], remedy);
  const { verdict, code, seconds, networks, trends } = read.value;
  const struck = networks.filter(({ faults }) => faults > 0);
  const soaked = rolesOf(
    trends.filter(({ network }) => struck.some(({ name }) => name === network)).map(({ subject }) => subject),
  );
  const soakedCode = new Set(struck.flatMap(({ ownCode = [] }) => ownCode));
  const changed = ownRolesOf(loaded.scenario, nodes[0]!.configuration.scenario).filter(
    ({ path }) => !soakedCode.has(ownCodeId(path)),
  );
  const lacking = [...rolesOf(peers.map(({ id }) => id))].filter((role) => !soaked.has(role));
  return unless(
    [
      ...(verdict === 'flat' ? [] : [`the soak ended as ${verdict}`]),
      ...(seconds * 1e6 < timeUsMin
        ? [`the soak lasted ${timeWords(seconds * 1e6)}, less than ${timeWords(timeUsMin)}`]
        : []),
      ...(codeId().startsWith(code) ? [] : ['the soak ran another version of the code']),
      ...(changed.length === 0
        ? []
        : [`the soak did not run this version of ${someOf(changed.map(({ name }) => name))}`]),
      ...(lacking.length === 0 ? [] : [`the soak judged no ${someOf(lacking)} in a network with faults`]),
    ],
    remedy,
    passed(`this version stayed flat for ${timeWords(seconds * 1e6)}`),
  );
}

export function checkRelease(
  release: string | undefined,
  keyFile: string | undefined,
  installed: string = ownPackageFolder,
): Outcome {
  const remedy = "install a signed release, and name its folder with --release and its publisher's key with --key";
  if (release === undefined || keyFile === undefined) return unchecked('no release and key were named', remedy);
  const found = verifyRelease({ release, keyFile, installed });
  if (found.verdict === 'not-signed') return failed([`the key ${found.key} did not sign ${release}`], remedy);
  const { differences, unlisted, version, key } = found;
  return unless(
    [
      ...(differences.length === 0
        ? []
        : [`this Orrery differs from the release in ${someOf(differences.map(({ path }) => path))}`]),
      ...(unlisted.length === 0 ? [] : [`the release does not list the installed ${someOf(unlisted)}`]),
    ],
    remedy,
    passed(`this Orrery is release ${version}, signed by ${key}`),
  );
}
