/** The checks that read only the files of a deployment. */
import { createPrivateKey } from 'node:crypto';
import { existsSync, readFileSync, statfsSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { SimulatedIdentities } from '../../crypto/simulated-identities.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import { isLoopback } from '../../live/node/control/loopback.ts';
import { readNetworkKey, readSecret, readToken } from '../../live/service/configuration/secret-file.ts';
import { ed25519Node } from '../../platform/ed25519.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { deploymentProblems } from '../../scenario/live-refusals.ts';
import { describeMisbehaviours } from '../../scenario/misbehaviours.ts';
import { problemText } from '../../scenario/problems.ts';
import { controlPortsOf, filesIn, type DeployedNode, type Deployment } from './deployment.ts';
import { passed, someOf, unchecked, unless, type Outcome } from './outcome.ts';

const secretName = /(?:\.pem|\.token|\.wallet|[/\\]vault)$/u;

const idsWith = (
  nodes: readonly DeployedNode[],
  applies: (configuration: DeployedNode['configuration']) => boolean,
): string[] =>
  nodes
    .map(({ configuration }) => configuration)
    .filter(applies)
    .map(({ id }) => id);

function keyProblem({ keyFile, configuration: { id } }: DeployedNode, { peers }: Deployment): string[] {
  let publicKey: string | undefined;
  try {
    publicKey = createPrivateKey(readFileSync(keyFile)).export({ format: 'jwk' }).x;
  } catch (error) {
    return [
      `${keyFile} ${(error as NodeJS.ErrnoException).code === 'ENOENT' ? 'does not exist' : 'cannot be read as a key'}`,
    ];
  }
  const isListed = equalBytes(
    Buffer.from(publicKey ?? '', 'base64url'),
    peers.find((peer) => peer.id === id)!.publicKey,
  );
  return isListed ? [] : [`${keyFile} is not the key that the roster lists for ${id}`];
}

export function checkSecrets(deployment: Deployment): Outcome {
  const { folders, nodes } = deployment;
  const named = nodes.flatMap(({ keyFile, configuration: { data }, runsIn }) =>
    runsIn === 'process' ? [keyFile, join(data, 'vault')] : [],
  );
  const files = [
    ...new Set([...folders.flatMap((folder) => filesIn(folder, 4)).filter((file) => secretName.test(file)), ...named]),
  ].filter((file) => existsSync(file));
  const open = files
    .map((file) => ({ file, mode: statSync(file).mode & 0o777 }))
    .filter(({ mode }) => (mode & 0o077) !== 0);
  const reads = nodes.flatMap(({ tokenFile, runsIn, configuration: { networkKey, proxyFile } }) => [
    ...(tokenFile === undefined ? [] : [readToken(tokenFile)]),
    ...(networkKey === undefined || runsIn !== 'process' ? [] : [readNetworkKey(networkKey)]),
    ...(proxyFile === undefined || runsIn !== 'process' ? [] : [readSecret(proxyFile)]),
  ]);
  const hasModes = process.platform !== 'win32';
  return unless(
    [
      ...(hasModes ? open : []).map(
        ({ file, mode }) => `${file} has mode ${mode.toString(8)}, so other users may use it`,
      ),
      ...reads.flatMap((read) => (read.kind === 'refused' ? [problemText(read.problem)] : [])),
      ...nodes.flatMap((node) => keyProblem(node, deployment)),
    ],
    'run chmod 600 on each secret, replace one that another user may have read, and restore missing keys',
    hasModes
      ? passed(
          `${counted(files.length, 'secret file')} belong to their owner alone, and each node has the key of the roster`,
        )
      : unchecked('Windows has no modes of files', 'check who may read the keys, and waive this check'),
  );
}

function exposures(node: DeployedNode): string[] {
  const {
    file,
    runsIn,
    configuration: { id, control },
  } = node;
  if (runsIn === 'compose') {
    const isOpen = controlPortsOf(node).some((port) => port.isOpen);
    return isOpen
      ? [`Compose publishes a port of ${id} that may open its control server: write it as 127.0.0.1:PORT:PORT`]
      : [];
  }
  if (control === undefined || isLoopback(control.host)) return [];
  if (runsIn === 'process') {
    return [`${file} opens the control server at ${control.host}, where its token travels unencrypted`];
  }
  const folder = dirname(file);
  const hasPolicy =
    existsSync(join(folder, 'network-policy.yaml')) &&
    /^\s*- network-policy\.yaml$/mu.test(readFileSync(join(folder, 'kustomization.yaml'), 'utf8'));
  return hasPolicy
    ? []
    : [`${folder} applies no network-policy.yaml, so every pod of the cluster reaches the control servers`];
}

export function checkControl({ nodes }: Deployment): Outcome {
  const isCluster = nodes.some(({ runsIn }) => runsIn === 'kubernetes');
  return unless(
    nodes.flatMap(exposures),
    'keep control servers on 127.0.0.1, and reach them through SSH or a proxy with TLS',
    passed(
      isCluster
        ? 'a network policy covers the control servers, if the cluster enforces it'
        : 'no control server is open to other machines',
    ),
  );
}

/** The limits between nodes cannot be switched off, so only those of HTTP are read. */
export function checkAbuseControls({ nodes }: Deployment): Outcome {
  const limits = {
    perAddress: 'the rate of an address',
    offences: 'the greylist',
    underPressure: 'back-pressure',
  } as const;
  const problems = (['perAddress', 'offences', 'underPressure'] as const).flatMap((limit) => {
    const ids = idsWith(nodes, ({ httpLimits }) => httpLimits?.[limit] === null);
    return ids.length === 0 ? [] : [`${someOf(ids)}: \`httpLimits\` switches off ${limits[limit]}`];
  });
  return unless(
    problems,
    'set `httpLimits` to standard or published',
    passed('rates, the greylist and back-pressure are on'),
  );
}

export function checkSettings({ loaded, loaded: { scenario }, nodes, peers }: Deployment): Outcome {
  const simulated = new SimulatedIdentities({ seed: scenario.seed, sha256: sha256Node, scheme: ed25519Node });
  const seeded = peers
    .filter(({ id, publicKey }) => equalBytes(publicKey, simulated.publicKeyOf(id)))
    .map(({ id }) => id);
  const debugging = idsWith(nodes, ({ logLevel }) => logLevel === 'debug');
  return unless(
    [
      ...deploymentProblems(loaded).map(problemText),
      ...(seeded.length === 0
        ? []
        : [`the keys of ${someOf(seeded)} follow from the scenario's seed, so anyone can compute them`]),
      ...describeMisbehaviours(loaded),
      ...(scenario.buggify === undefined ? [] : ['`buggify` makes roles take rare and slow paths on purpose']),
      ...(debugging.length === 0 ? [] : [`${someOf(debugging)}: \`logLevel: debug\` logs every frame`]),
    ],
    'remove these settings, and deploy again',
    passed('no seeded key, adversary, mock or debugging setting'),
  );
}

const gibibytes = (bytes: number): string => `${(bytes / 1_073_741_824).toFixed(1)} GiB`;

/** Nodes that share a file system need room for all of their journals. */
export function checkDisk({ nodes }: Deployment): Outcome {
  const elsewhere = nodes.filter(
    ({ runsIn, configuration }) => runsIn !== 'process' || !existsSync(configuration.data),
  );
  if (elsewhere.length > 0) {
    const ids = someOf(elsewhere.map(({ configuration }) => configuration.id));
    return unchecked(
      `the folders of ${ids} are not on this machine`,
      'compare each volume with `journalMax`, and waive this check',
    );
  }
  const configurations = nodes.map(({ configuration }) => configuration);
  const problems = [...Map.groupBy(configurations, ({ data }) => statSync(data).dev).values()].flatMap((sharing) => {
    const journals = sharing.map(({ data }) => join(data, 'journal')).filter((folder) => existsSync(folder));
    const usedBytes = journals
      .flatMap((folder) => filesIn(folder, 1))
      .reduce((sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0), 0);
    const neededBytes =
      sharing.reduce((sum, { journal, journalMax }) => sum + (journal === 'off' ? 0 : journalMax), 0) - usedBytes;
    const { bavail, bsize } = statfsSync(sharing[0]!.data);
    const free = `the disk of ${sharing[0]!.data} has ${gibibytes(bavail * bsize)} free`;
    return bavail * bsize >= neededBytes ? [] : [`${free}, and its journals may grow by ${gibibytes(neededBytes)}`];
  });
  return unless(
    problems,
    'make room, or lower `journalMax` of the nodes',
    passed('the disks have room for full journals'),
  );
}
