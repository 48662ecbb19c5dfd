/** Katzenpost's vectors. Their payloads are encrypted by AEZ, so only headers are compared. */
import { describe, expect, it } from 'vitest';
import { primitivesPure } from '../../../../src/crypto/primitives-pure.ts';
import { fromHex, toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { primitivesSodium } from '../../../../src/platform/sodium.ts';
import { readCommands, writeCommands } from '../../../../src/protocols/mixnet/sphinx/commands.ts';
import { geometryOf } from '../../../../src/protocols/mixnet/sphinx/geometry.ts';
import { openHeader, writeHeader } from '../../../../src/protocols/mixnet/sphinx/header.ts';
import { readVectors } from '../../../support/values/vectors.ts';

type Vector = {
  Nodes: { PrivateKey: string }[];
  Path: { ID: string; PublicKey: string; Commands: string[] }[];
  Packets: string[];
  Surb: string;
};

const vectors = (readVectors('sphinx-katzenpost.json') ?? []) as Vector[];
const geometry = geometryOf({ format: 'nike', hops: 5, payloadBytes: 103 });
const headerOf = (packet: string) => packet.slice(0, 2 * geometry.headerBytes);
const padded = (commands: string[]) => commands.join('').padEnd(2 * geometry.hopBytes, '0');

const implementations = Object.entries({ primitivesPure, primitivesNode, sodium: primitivesSodium()! });

describe.skipIf(vectors.length === 0).each(implementations)('%s (needs files of ORRERY_DATA)', (_, primitives) => {
  it('has the sizes of the ten vectors', () => {
    expect(vectors.map(({ Path }) => Path.length)).toEqual([1, 2, 3, 4, 5, 1, 2, 3, 4, 5]);
    expect(new Set(vectors.map(({ Packets }) => Packets[0]!.length / 2))).toEqual(new Set([geometry.packetBytes]));
    expect(new Set(vectors.map(({ Surb }) => Surb.length / 2))).toEqual(new Set([0, geometry.replyBlockBytes]));
  });

  it('reads at each hop its commands, and makes the header of the next', () => {
    for (const { Nodes, Path, Packets } of vectors) {
      const packet = fromHex(Packets[0]!);
      for (const [index, { PrivateKey }] of Nodes.entries()) {
        expect(headerOf(toHex(packet))).toBe(headerOf(Packets[index]!));
        const { next, ...others } = openHeader(primitives, geometry, fromHex(PrivateKey), packet).commands;
        expect(toHex(writeCommands(others))).toBe(padded(Path[index]!.Commands));
        expect(next && toHex(next.subarray(0, 32))).toBe(Path[index + 1]?.ID);
      }
    }
  });

  // The vectors lack the sender's entropy, so its keys and padding are taken from what the mixes see.
  it('writes the first header, byte for byte', () => {
    for (const { Nodes, Path, Packets } of vectors) {
      const packet = fromHex(Packets[0]!);
      const keys = Nodes.map(({ PrivateKey }) => openHeader(primitives, geometry, fromHex(PrivateKey), packet).keys);
      const padding = packet.subarray(34 + geometry.hopBytes, 34 + (6 - Path.length) * geometry.hopBytes);
      const path = Path.map(({ ID, PublicKey, Commands }) => ({
        id: fromHex(ID),
        publicKey: fromHex(PublicKey),
        ...readCommands(fromHex(padded(Commands))),
      }));
      expect(toHex(writeHeader(primitives, geometry, path, keys, padding))).toBe(headerOf(Packets[0]!));
    }
  });
});
