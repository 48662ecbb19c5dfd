/** One steward in real time, whose peers and supervisor are the test. */
import { expect, onTestFinished } from 'vitest';
import {
  findRosterEntry,
  firstKeyOf,
  type SignedRoster,
} from '../../../src/authoring/protocols/roster/signed-roster.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import { fromHex, toHex } from '../../../src/kernel/encoding/bytes.ts';
import { LiveSteward, type StewardParts } from '../../../src/live/service/membership/live-steward.ts';
import { ed25519Node } from '../../../src/platform/ed25519.ts';

const secretOf = (number: number): Uint8Array => new Uint8Array(32).fill(number);
export const signerOf = (number: number) => ed25519Node.signerOf(secretOf(number));
export const keyOf = (number: number): string => toHex(signerOf(number).publicKey);

const never = (): Promise<never> => new Promise(() => {});

/** The node has `keyOf(key)`. By default no peer answers, and no order ends. `orders` and `saved` have the latest. */
export function startSteward(
  [node, key]: [string, number],
  roster: SignedRoster,
  {
    stored = {},
    ...parts
  }: Partial<Pick<StewardParts, 'ask' | 'extension' | 'opening'>> & { stored?: Record<string, Value> } = {},
) {
  const { registrar } = roster;
  const warnings: string[] = [];
  const infos: string[] = [];
  const errors: unknown[] = [];
  const orders = new Map<string, Value>();
  const saved: Record<string, Value> = { roster, ...stored };
  const recordOf = (name: string) => ({ value: saved[name]!, save: (value: Value) => void (saved[name] = value) });
  const steward = new LiveSteward({
    config: { node, registrar, upstream: registrar, build: null },
    opening: { secret: secretOf(key), networkKey: firstKeyOf(roster), roster, isNew: false },
    records: Object.fromEntries(Object.keys(saved).map((name) => [name, recordOf(name)])),
    async carryOut({ task, input }) {
      orders.set(task, input);
      return task === 'queue/inspect' ? { round: null, waiting: null, committee: null } : undefined;
    },
    ask: never,
    log: (level, line) => void (level === 'warn' ? warnings : infos).push(line),
    failed: (error) => void errors.push(error),
    ...parts,
  });
  onTestFinished(() => {
    steward.close();
    expect(errors).toEqual([]);
  });

  const askedBy = (id: string, topic: string, body: Value): Promise<Value> =>
    steward.answer({ id, publicKey: fromHex(findRosterEntry(roster, id)!.publicKey!) }, topic, body);
  return { steward, askedBy, warnings, infos, orders, saved };
}

/** Peers that give these answers on a topic in turn, and then none. `isOver` resolves at the question after the last. */
export function answering(topic: string, bodies: readonly Value[]) {
  const left = [...bodies];
  const over = Promise.withResolvers<void>();
  const ask: StewardParts['ask'] = async (_peer, asked) => {
    if (asked === topic && left.length > 0) return { body: left.shift()! };
    if (asked === topic) over.resolve();
    return never();
  };
  return { ask, isOver: over.promise };
}
