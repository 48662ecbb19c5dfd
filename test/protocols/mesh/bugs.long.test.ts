/** A small mesh withstands adversaries, and its properties fail when a mechanism is taken away or a bug is planted. */
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { phone } from '../../../src/actors/mesh/phone.ts';
import type { Phone } from '../../../src/actors/mesh/step.ts';
import type { RoleAction, RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { sometimesObserved } from '../../../src/authoring/protocols/sometimes.ts';
import { read } from '../../../src/protocols/mesh/acts.ts';
import { packetTypes } from '../../../src/protocols/mesh/packet.ts';
import { runScenario, type RunOptions } from '../../../src/testing/run-scenario.ts';
import { altered, withActions } from '../../support/actors/altered-actions.ts';

const file = fileURLToPath(new URL('fair.yaml', import.meta.url));
const [privately, posts, promptly] = [
  '99% of the reachable recipients get their private messages',
  '99% of the reachable phones get the posts',
  '90% of the recipients within the TTL get a private message in 2s',
];

async function brokenBy(options: RunOptions): Promise<string[]> {
  return (await runScenario(file, options)).findings
    .filter((finding) => finding.class !== 'vacuous')
    .map(({ property }) => property);
}

it.each([
  ['mesh.syncEvery', 'off', posts],
  ['mesh.ttl', 1, promptly],
])('with %s = %s it is false that %s', async (path, value, property) =>
  expect(await brokenBy({ set: { [path]: value } })).toContain(property),
);

const brief = { 'nodes.phone': 12, 'mesh.sendFrom': '15s', 'mesh.sendUntil': '20s', 'limits.virtualTime': '35s' };

/** A world reports rejections only if a property watches them. */
const listening = {
  ...phone,
  invariants: [{ ...sometimesObserved('rejections are watched', 'world-rejected'), kind: 'always' } as const],
};

it.each([
  ['mesh-forger', 3, ['badSignature', 'truncated', 'badTtl', 'badFragment']],
  ['mesh-flooder', 1, ['tooManyFrames', 'tooManyFloods', 'tooManySyncs', 'tooManyAssemblies']],
  ['dropping-courier', 3, []],
])('honest phones go on beside a %s', async (as, count, reasons) => {
  const set = { wrap: { phone: { as, count } }, ...(as === 'mesh-flooder' && brief) };
  const { findings, observations, faultHits } = await runScenario(file, {
    set,
    roles: [listening],
    records: ['world-rejected'],
  });
  expect(findings.filter((finding) => finding.class !== 'vacuous' || finding.property === privately)).toEqual([]);
  expect(faultHits['wrap.phone']).toBeGreaterThan(0);
  expect([...new Set(observations.map(({ data }) => data['reason']))]).toEqual(expect.arrayContaining(reasons));
});

describe('a planted bug is found:', () => {
  type Event = { type: string; message?: { bytes: Uint8Array } };
  type Given = { readonly context: Phone; readonly event: Event };

  /** A phone whose action sees a changed context or event. */
  function misled(action: string, change: (given: Given) => Given): RoleDefinition[] {
    const honest = phone.machine.implementations.actions[action] as RoleAction<Phone, Event>;
    return [withActions(phone, { [action]: altered(honest, (honestly, given) => honestly(change(given))) })];
  }
  const withContext = (action: string, change: (context: Phone) => Partial<Phone>): RoleDefinition[] =>
    misled(action, ({ context, event }) => ({ event, context: { ...context, ...change(context) } }));
  const withFrames = (type: number, change: (bytes: Uint8Array) => Uint8Array) =>
    misled('receive', ({ context, event }) => {
      const { bytes } = event.message!;
      return { context, event: bytes[1] === type ? { ...event, message: { bytes: change(bytes) } } : event };
    });

  it('couriers lose their envelopes with a link', async () => {
    expect(await brokenBy({ roles: withContext('changeLink', () => ({ carried: [] })) })).toContain(privately);
  });

  it('fragments are never put together', async () => {
    expect(await brokenBy({ roles: withFrames(packetTypes.fragment, (bytes) => bytes.with(31, 0)) })).toContain(
      privately,
    );
  });

  it('the TTL does not fall', async () => {
    const roles = withFrames(packetTypes.direct, (bytes) => bytes.with(2, 2));
    expect(await brokenBy({ roles, set: { 'mesh.ttl': 2 } })).toContain('a flood crosses no more links than its TTL');
  });

  it('the pool has no limit', async () => {
    const roles = withContext('keepUp', ({ options }) => ({ options: { ...options, carries: 99 } }));
    expect(await brokenBy({ roles, set: { 'mesh.carries': 2 } })).toContain(
      'the stores of a phone stay within their limits',
    );
  });

  it('what was shown is not read back after a restart', async () => {
    const faults = [{ id: 'crash', at: '50s', kill: { phone: '0..9' }, restart: '1s' }];
    expect(await brokenBy({ faults })).not.toContain('a phone shows a message at most once');
    const roles = misled('restore', ({ context, event }) => ({ context, event: { ...event, records: {} } }));
    expect(await brokenBy({ roles, faults })).toContain('a phone shows a message at most once');
  });

  it('the result of a verification is ignored', async () => {
    const run: typeof read.run = (input, vault) =>
      read.run(input, {
        ...vault,
        get: (handle) => vault.get(handle),
        primitives: { ...vault.primitives, verify: () => true },
      });
    const roles = [{ ...phone, acts: phone.acts!.map((act) => (act === read ? { ...read, run } : act)) }];
    const set = { wrap: { phone: { as: 'mesh-forger', count: 5 } }, 'mesh.long': '0%', 'limits.virtualTime': '45s' };
    expect(await brokenBy({ roles, set })).toContain('a phone shows only what its author sent to it');
  });
});
