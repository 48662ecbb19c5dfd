/** Shared checkpoints in the simulator: power cuts, lost disks, adversaries and planted bugs. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { observe, send, type RoleDefinition } from '../../../../src/authoring/actors/define.ts';
import { sha256Pure } from '../../../../src/crypto/digest.ts';
import { decodeShares } from '../../../../src/crypto/erasure-code.ts';
import { decode } from '../../../../src/kernel/codec.ts';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { makeNodeId } from '../../../../src/kernel/ids.ts';
import type { TaskDefinition } from '../../../../src/kernel/node/tasks.ts';
import { stepCheckpoints } from '../../../../src/protocols/swarm/shared-checkpoints/checkpoints.ts';
import { quorumOf, thirdOf } from '../../../../src/protocols/swarm/shared-checkpoints/rules.ts';
import { joinTask, type JoinInput } from '../../../../src/protocols/swarm/shared-checkpoints/tasks.ts';
import { runScenario, type ScenarioRun } from '../../../../src/testing/run-scenario.ts';
import { keeper, keeperWith, weightsOf } from './keeper.ts';

type Cut = {
  peers: number;
  seed: number;
  atMs: number;
  wiped: readonly string[];
  liars?: readonly string[];
  slow?: readonly string[];
};

const idsOf = (peers: number): string[] => Array.from({ length: peers }, (_, index) => makeNodeId('keeper', index));

/** All peers lose their power at once, and some their disks. */
function powerCut(
  { peers, seed, atMs, wiped, liars = [], slow = [] }: Cut,
  role: RoleDefinition = keeper,
): Promise<ScenarioRun> {
  const disks = (id: string, ids: readonly string[], harm: object) =>
    ids.length === 0 ? [] : [{ id, at: '0s', disk: { nodes: { ids }, ...harm } }];
  return runScenario(
    {
      name: 'power-cut',
      nodes: { keeper: peers },
      disk: { save: '20ms' },
      ...(liars.length === 0 ? {} : { wrap: { keeper: { as: 'false-shares', ids: liars } } }),
      faults: [
        ...disks('wiped', wiped, { bitRot: '100%' }),
        ...disks('slow', slow, { slowFactor: 30 }),
        {
          id: 'cut',
          at: `${atMs}ms`,
          powerOff: { ids: idsOf(peers).filter((node) => !liars.includes(node)) },
          restart: '1s',
        },
      ],
      expect: [{ sometimes: 'keeper-fetched' }],
      limits: { virtualTime: '40s' },
    },
    { seed, roles: [role] },
  );
}

const seen = (run: ScenarioRun, kind: string) => run.observations.filter((one) => one.kind === kind && one.honest);
const findingsOf = (run: ScenarioRun): string[] => run.findings.map(({ message }) => message);

/** The last step of which a quorum had saved shares when the power failed. */
function lastSafeStep(run: ScenarioRun, { peers, atMs }: Cut): number {
  const saves = run.observations.filter(({ kind, at }) => kind === 'checkpoint-share-saved' && at < 1_000 * atMs);
  const steps = saves.map(({ data }) => data['step']);
  return Math.max(
    ...steps.filter((step) => steps.filter((other) => other === step).length >= quorumOf(peers)).map(Number),
  );
}

function expectRecovery(run: ScenarioRun, cut: Cut): void {
  expect(findingsOf(run)).toEqual([]);
  const fetched = seen(run, 'keeper-fetched');
  expect(fetched).toHaveLength(cut.peers - (cut.liars?.length ?? 0));
  for (const { data } of fetched) {
    const step = Number(data['step']);
    expect(data).toEqual({
      type: 'taken',
      step,
      state: { step, weights: { blob: toHex(sha256Pure(weightsOf(step))), bytes: 3_001 } },
    });
    expect(step).toBeGreaterThanOrEqual(lastSafeStep(run, cut));
  }
}

/** Cuts that fall into the third checkpoint, with a random third of the peers. */
const cuts = (least: number) =>
  fc.integer({ min: least, max: 10 }).chain((peers) =>
    fc.record({
      peers: fc.constant(peers),
      seed: fc.nat(),
      atMs: fc.integer({ min: 2_990, max: 3_150 }),
      wiped: fc.shuffledSubarray(idsOf(peers), { minLength: thirdOf(peers), maxLength: thirdOf(peers) }),
      slow: fc.subarray(idsOf(peers)),
    }),
  );

describe('after a power cut of all peers', () => {
  it('each takes the newest safe state, although any third lost their disks', async () => {
    await fc.assert(
      fc.property(cuts(2), async (cut) => expectRecovery(await powerCut(cut), cut)),
      { numRuns: 8 },
    );
  });

  it('each takes it although the third is made of adversaries and lost disks', async () => {
    await fc.assert(
      fc.property(cuts(3), fc.nat(), async (drawn, split) => {
        const liars = drawn.wiped.slice(split % drawn.wiped.length);
        const cut = { ...drawn, liars, wiped: drawn.wiped.filter((node) => !liars.includes(node)) };
        expectRecovery(await powerCut(cut), cut);
      }),
      { numRuns: 5 },
    );
  });

  it('each says that the checkpoint is lost if too few shares are left', async () => {
    const run = await powerCut({ peers: 6, seed: 1, atMs: 3_500, wiped: idsOf(4) });
    const words =
      'the checkpoint of step 3 cannot be recovered: it needs 3 of its 6 shares, with 2 on offer, ' +
      'so more than a third are lost or away. Start the peers that hold its shares';
    expect(seen(run, 'keeper-fetched').map(({ data }) => data)).toEqual(
      idsOf(6).map(() => ({ type: 'lost', step: 3, words })),
    );
  });
});

describe('the invariants find a planted bug:', () => {
  const cut: Cut = { peers: 7, seed: 1, atMs: 3_500, wiped: [], slow: idsOf(4) };

  it('the old share is dropped once the own new one is saved', async () => {
    const hasty = keeperWith((state, input) => {
      const turn = stepCheckpoints(state, input);
      const old =
        input.type === 'saved' && input.ticket !== '' ? state.held.filter(({ isComplete }) => isComplete) : [];
      const drops = old.map(({ step, id }) => observe('checkpoint-share-dropped', { step, id, reason: 'replaced' }));
      return { ...turn, commands: [...turn.commands, ...drops] };
    });
    expect(findingsOf(await powerCut(cut, hasty)).join()).toContain('before a newer checkpoint survived any third');
  });

  it('a share is announced before it is saved', async () => {
    const boastful = keeperWith((state, input) => {
      const turn = stepCheckpoints(state, input);
      const ids = turn.commands.flatMap((command) =>
        command.type === 'save' && command.ticket !== '' ? [command.ticket] : [],
      );
      const early = ids.flatMap((id) =>
        state.peers.map((to) => send(to, { kind: 'CheckpointShareSaved', id, asks: false })),
      );
      return { ...turn, commands: [...turn.commands, ...early] };
    });
    expect(findingsOf(await powerCut(cut, boastful)).join()).toContain('when 3 of its 7 holders had saved, not 5');
  });

  it('shares are joined without a look at their digests', async () => {
    const trusting: TaskDefinition = {
      ...joinTask,
      run(input, context) {
        const { shares } = input as JoinInput;
        if (shares.some(({ share }) => share.bytes !== shares[0]!.share.bytes)) return joinTask.run(input, context);
        const { bytes } = decode(context.read((input as JoinInput).manifest)) as { bytes: number };
        const whole = decodeShares(
          new Map(shares.map(({ from, share }) => [Number(from.slice(-2)), context.read(share)])),
          bytes,
        );
        return { state: null, digest: toHex(sha256Pure(whole)) };
      },
    };
    const liars = ['keeper-01', 'keeper-04', 'keeper-07'];
    const run = await powerCut({ ...cut, peers: 10, slow: [], liars }, keeperWith(stepCheckpoints, trusting));
    expect(findingsOf(run).join()).toContain('took a state of step 3 that no honest peer had');
  });

  it('a peer believes as few vouchers as there are adversaries', async () => {
    const gullible = keeperWith((state, input) =>
      stepCheckpoints({ ...state, options: { ...state.options, vouchers: 2 } }, input),
    );
    const run = await powerCut({ ...cut, slow: [], liars: ['keeper-01', 'keeper-04'] }, gullible);
    expect(findingsOf(run).join()).toContain('took a state of step 1004');
  });
});
