/** Places the nodes' shares of the data in the folder of a deployment, and keeps the whole data out of its image. */
import { mkdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { ImageContents } from '../../../deploy/image.ts';
import { sharesFolder } from '../../../deploy/network-plan.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { CutShares } from '../../../live/service/data/node-shares.ts';
import { shareFileOf, sharePieceOf } from '../../../live/service/data/share-files.ts';
import { keepFileOutOfGit } from '../../../platform/git-ignore.ts';
import { isInside } from '../../../scenario/roles/stored-roles.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';

/** By node, the files of its share. Their paths count from the deployment's folder. */
export type PlacedShares = ReadonlyMap<NodeId, ReadonlyMap<string, Uint8Array>>;

/** A Secret of Kubernetes takes 1 MiB. */
const secretBytesMax = 1_000_000;

/** A cluster keeps all Secrets in a database of a few GiB. */
const clusterMibMax = 512;

/** Gives each share one file. `folderOf` gives undefined for a node whose share goes into the common folder. */
export function placeShares(
  shares: CutShares | undefined,
  folderOf: (node: NodeId) => string | undefined = () => undefined,
): PlacedShares {
  const place = (node: NodeId, bytes: Uint8Array) =>
    new Map([[`${folderOf(node) ?? sharesFolder}/${shareFileOf(node)}`, bytes]]);
  return new Map([...(shares?.files ?? [])].map(([node, bytes]) => [node, place(node, bytes)]));
}

function cutIntoPieces(node: NodeId, bytes: Uint8Array): Map<string, Uint8Array> {
  const pieces = new Map<string, Uint8Array>();
  for (let start = 0; start < bytes.length; start += secretBytesMax) {
    pieces.set(`${sharesFolder}/${sharePieceOf(node, pieces.size)}`, bytes.subarray(start, start + secretBytesMax));
  }
  return pieces;
}

/** Cuts the shares of the nodes in a cluster into files that each fit into a Secret. Throws `CommandRefused`. */
export function placeSharesInSecrets(shares: CutShares | undefined, inCluster: ReadonlySet<NodeId>): PlacedShares {
  const own = [...(shares?.files ?? [])].filter(([node]) => inCluster.has(node));
  const mib = Math.ceil(own.reduce((sum, [, bytes]) => sum + bytes.length, 0) / 1_048_576);
  if (mib > clusterMibMax) {
    const sizes = `the nodes' shares of the data have ${mib} MiB, and the Secrets of a cluster may have ${clusterMibMax}`;
    throw new CommandRefused(`${sizes}: use --target systemd or compose`);
  }
  const large = own.filter(([, bytes]) => bytes.length > secretBytesMax);
  return new Map([
    ...placeShares(shares),
    ...large.map(([node, bytes]) => [node, cutIntoPieces(node, bytes)] as const),
  ]);
}

/** All files of the shares, by their paths. */
export const listShareFiles = (placed: PlacedShares): [string, Uint8Array][] =>
  [...placed.values()].flatMap((files) => [...files]);

/** Call it before the shares are written. */
export function keepSharesOutOfGit(out: string, placed: PlacedShares): void {
  for (const [name] of listShareFiles(placed)) {
    const path = join(out, name);
    mkdirSync(dirname(path), { recursive: true });
    keepFileOutOfGit(path);
  }
}

/** Every container has the whole image, so no file from which the shares were cut may enter it. */
export function refuseDataInImage(shares: CutShares | undefined, { packages, files }: ImageContents): void {
  for (const source of shares?.sources ?? []) {
    const overlaps = (path: string): boolean => isInside(resolve(path), source) || isInside(source, resolve(path));
    const copied = [...packages, ...files].find(overlaps);
    if (copied === undefined) continue;
    const why = `the image would get ${copied}, and so every node would have data of ${source}`;
    throw new CommandRefused(
      `${why}. Each node gets its share without that: leave it out of --include, or move the data`,
    );
  }
}
