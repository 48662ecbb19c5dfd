/**
 * The targets of `orrery deploy` for live networks: they turn flags into files, and copy the keys to the
 * places where nodes read them. Each target checks the flags before any key is made.
 */
import { chownSync, copyFileSync, mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { publishedPorts } from '../../deploy/compose-network.ts';
import { composeFiles } from '../../deploy/compose-target.ts';
import { entryOf } from '../../deploy/image.ts';
import { roleWithGaps } from '../../deploy/kubernetes-network.ts';
import { kubernetesNetworkFiles, tooLargeForCluster } from '../../deploy/kubernetes-network-target.ts';
import type { DeploymentFiles } from '../../deploy/kubernetes-target.ts';
import { nodesOf } from '../../deploy/network-plan.ts';
import type { NetworkPlan } from '../../deploy/network-plan.ts';
import { dataFolderOf, nodePlaces, systemdFiles } from '../../deploy/systemd-target.ts';
import { keyFileOf, makeTokenFile, tokenFile } from '../../service/key-files.ts';
import { nodeIdsOf } from '../../service/roster.ts';
import { CommandRefused } from '../command-refused.ts';
import type { DeployFlags } from '../surroundings.ts';

export type PlanWithoutKeys = Omit<NetworkPlan, 'publicKeys'>;

export interface NetworkTarget {
  files(publicKeys: NetworkPlan['publicKeys']): DeploymentFiles;
  /**
   * Copies the secrets of a folder to the places where nodes read them, and makes the other files that the
   * target needs.
   */
  installKeys(keys: string): void;
}

/** The target that the flags name. */
export function networkTarget(plan: PlanWithoutKeys, flags: DeployFlags): NetworkTarget {
  if (flags.target === 'compose') return composeTarget(plan, flags);
  return flags.target === 'kubernetes' ? kubernetesTarget(plan, flags) : systemdTarget(plan, flags);
}

/** The user "node" of the image, for deployments that root writes: no container runs as root. */
const imageUser = 1_000;

function composeTarget(plan: PlanWithoutKeys, { controlPort }: DeployFlags): NetworkTarget {
  const user = `${process.getuid?.() || imageUser}:${process.getgid?.() || imageUser}`;
  const target = { ...plan, user, firstControlPort: controlPort };
  const last = [...publishedPorts({ ...target, publicKeys: new Map() }).values()].at(-1) ?? 0;
  if (last > 65_535) throw new CommandRefused(`--control-port ${controlPort} leaves no port for the last client, which would have ${last}`);
  return {
    files: (publicKeys) => composeFiles({ ...target, publicKeys }),
    installKeys(keys) {
      makeTokenFile(keys);
      // Containers see the files with their owner, and files of root are readable for root only.
      if (process.getuid?.() !== 0) return;
      for (const file of [...nodeIdsOf(plan.nodes).map(keyFileOf), tokenFile]) chownSync(join(keys, file), imageUser, imageUser);
    },
  };
}

function kubernetesTarget(plan: PlanWithoutKeys, { storage }: DeployFlags): NetworkTarget {
  if (!/^\d+[MGT]i$/u.test(storage)) throw new CommandRefused(`--storage ${storage} is not a quantity such as 1Gi`);
  const role = roleWithGaps(plan.nodes);
  if (role !== undefined) {
    const indices = plan.nodes[role]!;
    const words = `the numbers of ${role} have a gap (${indices.slice(0, 5).join(', ')}), and a StatefulSet needs consecutive numbers`;
    throw new CommandRefused(`${words}: use --set nodes.${role}=${indices.length}`);
  }
  return {
    files(publicKeys) {
      const files = kubernetesNetworkFiles({ ...plan, storage, publicKeys });
      const why = tooLargeForCluster(files);
      if (why !== undefined) throw new CommandRefused(why);
      return files;
    },
    installKeys: makeTokenFile,
  };
}

function systemdTarget(plan: PlanWithoutKeys, { host, out, port: firstPort }: DeployFlags): NetworkTarget {
  const hosts = host.length === 0 ? ['127.0.0.1'] : host;
  const wrong = hosts.find((name) => !/^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/iu.test(name));
  if (wrong !== undefined) throw new CommandRefused(`--host ${wrong} is not a host name or an IPv4 address`);
  if (new Set(hosts).size < hosts.length) throw new CommandRefused('--host names a machine twice');
  const places = nodePlaces({ nodes: plan.nodes, hosts, firstPort });
  // A node's control server has the port after its own.
  const last = Math.max(...[...places.values()].map(({ port }) => port + 1));
  if (last > 65_535) throw new CommandRefused(`${places.size} nodes need more ports than there are: add machines with --host`);
  const paths = { projectFolder: process.cwd(), wholeFolder: resolve(out), entry: entryOf(plan.isCheckout), node: process.execPath };
  const unwritable = Object.values(paths).find((path) => /\p{Cc}/u.test(path));
  if (unwritable !== undefined) throw new CommandRefused(`a unit cannot name ${JSON.stringify(unwritable)}: it has a control character`);
  return {
    files: (publicKeys) => systemdFiles({ ...plan, ...paths, hosts, firstPort, publicKeys }),
    installKeys(keys) {
      for (const [id, place] of places) {
        const folder = join(out, dataFolderOf(id, place));
        mkdirSync(folder, { recursive: true });
        copyFileSync(join(keys, keyFileOf(id)), join(folder, 'identity.pem'));
      }
      for (const machine of new Set(nodesOf(plan.operated ?? [], plan.nodes).map((id) => places.get(id)!.host))) {
        makeTokenFile(keys);
        copyFileSync(join(keys, tokenFile), join(out, machine, tokenFile));
      }
    },
  };
}
