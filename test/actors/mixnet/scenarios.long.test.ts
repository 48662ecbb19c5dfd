import { fileURLToPath } from 'node:url';
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { anyAnswer, mixnetRun, withoutCover } from '../../support/networks/mixnet-runs.ts';
import { endOf, runInWorld } from '../../support/simulations/run-in-world.ts';

const [observer, dies, chaos] = [
  'scenarios/global-observer.yaml',
  'scenarios/mix-dies.yaml',
  'scenarios/mixnet-chaos.yaml',
];
const seeds = fc.integer({ min: 21, max: 1_000_000 });
const once = 'no mix forwards a packet twice';
const planted = (name: string): string => `roles={ mix: ../test/actors/mixnet/planted/${name}.ts }`;

describe('a mixnet', () => {
  it('keeps its invariants under chaos', async () => {
    await fc.assert(
      fc.property(seeds, async (seed) => {
        const { verdict, of } = await mixnetRun(chaos, seed, ['limits.virtualTime=25s', anyAnswer]);
        expect(
          verdict.findings.filter((finding) => finding.class !== 'vacuous' && finding.class !== 'stalled'),
        ).toEqual([]);
        expect(of('mix-forwarded').length).toBeGreaterThan(0);
      }),
      { numRuns: 5, endOnFailure: true },
    );
  });

  it('runs the same twice, and on the same schedule with real cryptography', async () => {
    const short = ['limits.virtualTime=16s', anyAnswer];
    const [standIn, real] = [
      await mixnetRun(dies, 1, short, true),
      await mixnetRun(dies, 1, [...short, 'cryptography=real']),
    ];
    expect([standIn.broken, real.broken]).toEqual([[], []]);
    expect(real.of('mix-message-answered').map(({ at }) => at)).toEqual(
      standIn.of('mix-message-answered').map(({ at }) => at),
    );
  });

  it('carries a message and its reply over TCP', async () => {
    expect(
      endOf(await runInWorld(fileURLToPath(new URL('live.yaml', import.meta.url)), { world: 'tcp', pack: 7 })),
    ).toBe('pass');
  });

  it('retires a key whose tags have rotted, and goes on with a new one', async () => {
    const rot = '{ id: rot, at: 1s, disk: { nodes: { ids: [mix-01] }, bitRot: 50% }, for: 5s }';
    const faults = `faults=[${rot}, { id: cut, at: 3s, powerOff: { ids: [mix-01] }, restart: 1s }]`;
    let retired = 0;
    // Rot may spare the page, or take the vault too.
    for (let seed = 1; seed <= 20 && retired === 0; seed += 1) {
      const { of, broken } = await mixnetRun(dies, seed, [faults, 'limits.virtualTime=9s', anyAnswer]);
      retired = of('mix-key-erased').filter(({ data }) => data['isRetired'] === true).length;
      expect(broken).not.toContain(once);
      expect(of('mix-forwarded').some(({ node, at }) => node === 'mix-01' && at > 4e6)).toBe(true);
    }
    expect(retired).toBe(1);
  });

  it('sends around a mix that stays dead', async () => {
    const faults = 'faults=[{ id: gone, at: 1s, powerOff: { ids: [mix-01] } }]';
    const { of } = await mixnetRun(dies, 1, [
      faults,
      'wrap.mix=[]',
      'mixnet.epoch=1h',
      'mix-client.messages=30',
      anyAnswer,
    ]);
    const retried = (from: number, to: number): number => {
      const sent = of('mix-packet-sent').filter(
        ({ at, data }) => data['carries'] === 'message' && at >= from && at < to,
      );
      return sent.filter(({ data }) => data['attempt'] !== 1).length / sent.length;
    };
    const suspecting = of('mix-suspected')
      .filter(({ data }) => data['mix'] === 'mix-01')
      .map(({ node }) => node);
    expect(suspecting).toEqual(
      expect.arrayContaining(['mix-client-00', 'mix-client-01', 'mix-client-02', 'mix-client-03']),
    );
    // Without avoidance, three of four attempts would meet it on the way out or back.
    expect(retried(20e6, 36e6)).toBeLessThan(0.3);
  });

  it('is no protection when all mixes are corrupt', async () => {
    const { measures } = await mixnetRun(observer, 1, ['wrap.mix.count=6', anyAnswer]);
    expect(measures['sender-entropy']).toBeLessThan(0.05);
    expect(measures['sender-identified']).toBeGreaterThan(0.99);
  });
});

describe('mix-dies finds the planted bug', () => {
  it.each([
    ['tags-in-memory', []],
    ['tags-expire-early', ['faults=[]']],
    ['leaves-too-soon', ['disk.save=250ms']],
  ])('%s', async (bug, set) => {
    let seed = 1;
    while (
      seed <= 8 &&
      !(await mixnetRun(dies, seed, [planted(bug), 'limits.virtualTime=16s', ...set])).broken.includes(once)
    ) {
      seed += 1;
    }
    expect(seed).toBeLessThanOrEqual(8);
    expect((await mixnetRun(dies, seed, ['limits.virtualTime=16s', ...set])).broken).not.toContain(once);
  });
});

describe('anonymous-updates', () => {
  const measuresWith = async (...set: string[]) =>
    (await mixnetRun('scenarios/anonymous-updates.yaml', 1, ['chaos=off', ...set])).measures;

  it('hides the senders of pieces better with cover traffic, but not who receives them', async () => {
    const [covered, bare] = [await measuresWith(), await measuresWith(...withoutCover)];
    expect(bare['piece-sender-identified']).toBeGreaterThan(covered['piece-sender-identified']! + 0.2);
    expect(bare['flow-correlation']).toBeGreaterThan(bare['contact-chance']!);
    expect(covered['passengers-found']).toBeGreaterThan(4 / 6);
    // The attack stays calibrated in bursts.
    expect(Math.abs(bare['sender-surprisal']! - bare['sender-entropy']!)).toBeLessThan(0.2);
  });

  it('scores each piece of a burst against its true sender', async () => {
    const measures = await measuresWith(...withoutCover, 'wrap.mix={ as: curious-mix, count: 4 }');
    expect(measures).toMatchObject({ 'piece-sender-identified': 1, 'piece-anonymity': 0 });
  });
});
