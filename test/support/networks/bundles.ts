/** Tar archives for peers to send, and a table for them to train on. */

import { writeTar } from '../../../src/protocols/peers/bundles/tar.ts';

/** An archive of texts, by their paths. */
export const tarOf = (files: Readonly<Record<string, string>>): Uint8Array =>
  writeTar(Object.entries(files).map(([path, text]) => ({ path, bytes: new TextEncoder().encode(text) })));

/** 90 rows of three overlapping classes in the column `species`. No two rows have the same height. */
export const plantsTable: string = [
  'height,width,species',
  ...Array.from({ length: 90 }, (_, row) => {
    const height = 3 * (row % 3) + ((row * 37) % 90) / 23 + row / 1_000;
    const width = (row % 3 === 1 ? 2 : 0) + ((row * 11) % 13) / 5;
    return `${height.toFixed(4)},${width},${['fern', 'moss', 'reed'][row % 3]}`;
  }),
].join('\n');
