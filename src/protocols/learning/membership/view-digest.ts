/**
 * A short digest by which two bootstraps compare which nodes they count as present.
 *
 * It covers ids alone: versions change with every announcement, while the set of present nodes does not. Two views with
 * equal digests are taken to be the same.
 */
import { memoizeByText } from '../../../authoring/protocols/remembered.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';

/** Eight bytes of a digest: a pair of different views shares them with a chance of 2^-64. */
const digestBytes = 8;
/** A digest on the wire, in lower-case hexadecimal. */
export const viewDigestPattern = /^[0-9a-f]{16}$/u;

const utf8 = new TextEncoder();

/** Views seldom change, and all bootstraps hash theirs at every exchange: that was 1.4 % of a run of fifty nodes. */
const viewsRememberedMax = 16;
const digestOfLines = memoizeByText(viewsRememberedMax, (lines) =>
  toHex(sha256Pure(utf8.encode(lines)).subarray(0, digestBytes)),
);
let latest: { readonly nodes: readonly NodeId[]; readonly digest: string } | undefined;

/** The digest of some peers that are in id order: the first eight bytes of SHA-256 over their ids, one a line. */
export function viewDigest(peers: readonly { readonly node: NodeId }[]): string {
  if (peers.length !== latest?.nodes.length || peers.some(({ node }, place) => node !== latest!.nodes[place])) {
    const nodes = peers.map(({ node }) => node);
    latest = { nodes, digest: digestOfLines(nodes.join('\n')) };
  }
  return latest.digest;
}
