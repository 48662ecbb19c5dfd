/** The names of the files in which `orrery deploy` gives each node its share of the data (node-shares.ts). */
import type { NodeId } from '../../../kernel/ids.ts';

/** The name of a node's share. */
export const shareFileOf = (node: NodeId): string => `${node}.share`;

/** Where one file cannot be large enough, a share comes in pieces. They count from 0. */
export const sharePieceOf = (node: NodeId, index: number): string => `${shareFileOf(node)}.${index}`;

/** Whether a path names a share, or a piece of one. */
export const isShareFile = (path: string): boolean => /\.share(?:\.\d+)?$/u.test(path);
