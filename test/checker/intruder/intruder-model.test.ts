/** The intruder against small roles with planted mistakes, and the vault in a check without it. */
import {
  MacSchema,
  NonceSchema,
  Schema,
  agreement,
  defineAct,
  protocol,
  role,
  violated,
  type ActContext,
  type Property,
} from 'orrery';
import { describe, expect, it } from 'vitest';
import { peer } from '../../../src/actors/peers/peer.ts';
import { actorModel } from '../../../src/checker/actors/actor-model.ts';
import { decodedSections, nodesOf, type CheckedNode } from '../../../src/checker/actors/system.ts';
import { intruderModel } from '../../../src/checker/intruder/intruder-model.ts';
import type { Intruder } from '../../../src/checker/intruder/system.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import { equalBytes, toHex } from '../../../src/kernel/encoding/bytes.ts';
import { irrelevant } from '../../../src/kernel/properties.ts';
import { checked, type Checked } from './attacks.ts';

type Knock = { readonly nonce: Uint8Array; readonly mac: Uint8Array };
type Guard = (knock: Knock, key: Uint8Array, vault: ActContext) => boolean;
type Notice = (key: Uint8Array, vault: ActContext) => Value;

const never = (kind: string, node?: string): Property => ({
  name: kind,
  kind: 'always',
  watches: [kind],
  start: () => null,
  observe: (_, seen) => (node === undefined || seen.node === node ? violated('it happened') : irrelevant),
});

/**
 * Two doors, each with a random key. A door sends its `notice` as it starts, and opens to a knock that its `guard`
 * accepts.
 */
function doors(guard: Guard, notice: Notice = () => null): CheckedNode[] {
  const lock = defineAct('door/lock', (_: Record<never, never>, vault) => {
    const key = vault.random(32);
    vault.put('key', key, 'memory');
    vault.markSecret('key', key);
    return notice(key, vault);
  });
  const listen = defineAct('door/listen', (knock: Knock, vault) => guard(knock, vault.get('key') as Uint8Array, vault));
  const door = role('door', {
    protocol: protocol('doors', {
      messages: {
        Notice: { text: Schema.Unknown },
        Knock: { proof: Schema.Struct({ nonce: NonceSchema, mac: MacSchema }) },
      },
      observations: { opened: {} },
    }),
    acts: [lock, listen],
    start: (node) => node.vault('locked', lock.call({})),
    on: {
      Knock: ({ proof }, node) => node.vault('heard', listen.call(proof)),
      vaultDone({ ticket, results: [result] }, node) {
        if (result === true) node.observe('opened');
        else if (ticket === 'locked') node.send('door-00', 'Notice', { text: result });
        else node.reject('badKnock');
      },
    },
  });
  return nodesOf([{ role: door, count: 2 }]);
}

function peers(options: object): CheckedNode[] {
  const population = [{ role: peer, count: 2 }];
  const sessions = {
    limits: 'off',
    strangers: 'accept',
    answers: 1,
    dials: [{ from: 'peer-00', to: 'peer-01' }],
    ...options,
  };
  return nodesOf(population, decodedSections(population, { sessions }));
}

const attacked = (
  nodes: CheckedNode[],
  intruder: Partial<Intruder> = {},
  property: Property = never('opened'),
): Checked => checked(intruderModel({ nodes, intruder: { messages: 2, ...intruder }, properties: [property] }));

const verifies: Guard = ({ nonce, mac }, key, { primitives }) => primitives.verifyMac('SHA256', key, nonce, mac);
const compares: Guard = ({ nonce, mac }, key, { primitives }) => equalBytes(primitives.mac('SHA256', key, nonce), mac);

describe('the intruder', () => {
  it.each([verifies, compares])('forges a MAC only with its key', (guard) => {
    expect(attacked(doors(guard)).outcome).toBe('pass');
    expect(attacked(doors(guard, (key) => ({ deep: [key] }))).outcome).toBe('fail');
  });

  it('learns a secret from its hexadecimal form, and not from its hash', () => {
    const learns = (notice: Notice): string =>
      attacked(doors(verifies, notice), {}, never('world-intruder-learned')).outcome;
    expect([learns(toHex), learns((key, { primitives }) => primitives.hash('SHA256', key))]).toEqual(['fail', 'pass']);
  });

  it('finds a role that goes on after a failed test', () => {
    expect(attacked(doors((...inputs) => !verifies(...inputs))).story('opened')).toEqual([
      expect.stringContaining('mac=intruder#junk'),
    ]);
  });

  it('finds a fallback after a refusal, within its budgets', () => {
    const nodes = doors((_knock, _key, vault) => {
      const hasFailed = vault.get('failed') === true;
      vault.put('failed', true, 'memory');
      return hasFailed;
    });
    const outcomes = [{}, { refusals: 1, messages: 1 }, { refusals: 1 }].map(
      (budgets) => attacked(nodes, budgets).outcome,
    );
    expect(outcomes).toEqual(['pass', 'pass', 'fail']);
  });

  it('seals in one session what it has opened in another', () => {
    const opensWithImpostor: Property<{ isDeceived: boolean }> = {
      name: 'impostor',
      kind: 'always',
      watches: ['agreement-claimed', 'session-opened'],
      start: () => ({ isDeceived: false }),
      observe(state, { kind, data }) {
        if (kind === 'agreement-claimed') state.isDeceived ||= data['peer'] !== data['presented'];
        return kind === 'session-opened' && state.isDeceived && data['peer'] === 'peer-01'
          ? violated('it opened')
          : irrelevant;
      },
    };
    const check = attacked(peers({ pinned: false }), { messages: 4, values: { session: [] } }, opensWithImpostor);
    expect(check.story('impostor').at(-1)).toMatch(/forges Sealed .* for peer-00/u);
  });

  it('reports an act that throws on its message', () => {
    expect(attacked(doors(() => JSON.parse('{') as boolean)).failed).toEqual(['no step ends in an error']);
  });

  it('refuses what it cannot check', () => {
    const cuts: Guard = (knock, key, vault) => verifies(knock, key.subarray(0, 16), vault);
    expect(() => attacked(doors(cuts))).toThrow(
      'in the vault of door-00, code cuts into or changes an output of `random`',
    );
    expect(() => attacked(doors(verifies), { insiders: ['door-07'] })).toThrow(
      'the insider door-07 is not one of the nodes',
    );
    expect(() => attacked(doors(verifies), { messages: -1 })).toThrow('intruder.messages must be a whole number');
    expect(() => attacked(doors(verifies), {}, agreement)).toThrow('"agreement" needs the keys of honest nodes');
  });
});

describe('a vault in a check without an intruder', () => {
  it('shakes hands and opens sealed frames', () => {
    const check = checked(
      actorModel({ nodes: peers({}), network: 'unordered', properties: [never('session-opened', 'peer-00')] }),
    );
    expect(check.story('session-opened').map((line) => line.split(' ')[3])).toEqual([
      'XxHello',
      'XxReply',
      'XxProof',
      'Sealed',
    ]);
  });

  it.each([
    ['disk', 'fail'],
    ['memory', 'pass'],
  ] as const)('restarts with an entry kept in %s, and draws anew', (keep, outcome) => {
    const nodes = doors(verifies, (key, vault) => {
      const former = vault.get('former') as Uint8Array | undefined;
      vault.put('former', key, keep);
      return former !== undefined && !equalBytes(former, key);
    });
    const model = actorModel({ nodes, network: 'unordered', budgets: { crashes: 1 }, properties: [never('opened')] });
    expect(checked(model).outcome).toBe(outcome);
  });
});
