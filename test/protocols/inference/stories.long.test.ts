import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { inferenceRun } from '../../support/inference/inference-runs.ts';
import {
  asking,
  completes,
  killed,
  midway,
  pausesBriefly,
  server,
  story,
  wrapped,
} from '../../support/inference/inference-stories.ts';

describe('a Byzantine server', () => {
  it.each([
    ['false-activations', 1, 'outvoted'],
    ['subtle-false-activations', 0, 'outvoted'],
    ['false-token', 3, 'outvoted'],
    ['false-token', 4, 'outvoted'],
    ['malformed-activations', 0, 'malformed'],
    ['malformed-activations', 4, 'malformed'],
  ])('with %s as server %i is convicted, and no other', async (adversary, index, reason) => {
    const { verdict, of } = await story([wrapped(adversary, index), completes]);
    expect(verdict.findings).toEqual([]);
    expect(of('inference-convicted')).toMatchObject([{ server: server(index), reason }]);
  });

  it.each([1, 8])('that lies rarely is convicted at its first lie, with windows of %i', async (window) => {
    const { verdict, of } = await story([
      wrapped('rare-false-activations', 0),
      asking(60),
      `inference.verifyEvery=${window}`,
      completes,
    ]);
    expect(verdict.findings).toEqual([]);
    expect([of('inference-convicted').length, of('inference-rolled-back').length > 0]).toEqual([1, true]);
  });

  it.each([
    [[0, 1], 'every released token is what one machine computes'],
    [[1, 2], 'only Byzantine servers are convicted'],
  ])('colludes with another as servers %j, which breaks "%s"', async (indices, property) => {
    const { verdict } = await story([wrapped('colluding-servers', ...indices)]);
    expect(verdict.findings[0]).toMatchObject({ class: 'fail', property });
  });
});

describe('a request goes on', () => {
  it.each([
    ['kill', killed(0), 'linkDown'],
    ['power cut', midway(`powerOff: { id: ${server(3)} }`), 'slow'],
    ['slowing', midway(`slow: { nodes: { id: ${server(0)} }, factor: 10000 }`), 'slow'],
  ])('within 2 s of a %s (%#)', async (_, fault, reason) => {
    const { verdict, of } = await story([fault, fault.includes('slow') ? completes : pausesBriefly]);
    expect(verdict.findings).toEqual([]);
    expect(of('inference-replaced')).toMatchObject([{ reason }]);
    expect(of('inference-timed')[0]!.longestPauseSeconds).toBeLessThan(2);
  });

  it('on another server when one slows down little by little', async () => {
    const stairs = Array.from(
      { length: 12 },
      (_, stair) => `{ id: stair-${stair},
      at: { observe: inference-token, where: { index: ${4 * stair} } },
      slow: { nodes: { id: ${server(0)} }, factor: ${stair === 0 ? 200 : 1.25} } }`,
    );
    const { verdict, of } = await story([`faults=[${stairs.join(', ')}]`, asking(52), 'device.spread=0', completes]);
    expect(verdict.findings.filter((finding) => finding.class !== 'vacuous')).toEqual([]);
    expect(of('inference-replaced')).toMatchObject([{ server: server(0), reason: 'slow' }]);
  });

  it('without flapping when all servers slow down', async () => {
    const fault = midway('slow: { nodes: { layer-server: all }, factor: 1000 }');
    const { verdict, observations } = await story([fault, asking(40), 'inference.patience=30s', completes]);
    expect(verdict.findings).toEqual([]);
    const lastReplaced = observations.findLastIndex(({ kind }) => kind === 'inference-replaced');
    expect(observations.slice(lastReplaced).filter(({ kind }) => kind === 'inference-token').length).toBeGreaterThan(
      24,
    );
  });

  it('in chunks and batches, with sampling, when it waits for its turn and for room', async () => {
    const requests =
      'inference.requests=[{ at: 500ms, prompt: The planets move around the Sun, tokensMax: 8, topK: 9, temperature: 2, times: 5 }]';
    const limits = [
      'inference.chunkTokens=3',
      'inference.concurrency=4',
      'inference.sessions=3',
      'inference.batchTokens=6',
    ];
    const { verdict, of } = await story([requests, ...limits, 'device.speed=50 MFLOP/s', completes]);
    expect(verdict.findings).toEqual([]);
    expect(of('inference-ended')).toHaveLength(5);
    expect(Math.max(...of('inference-batch').map(({ tokens }) => tokens))).toBe(6);
    expect(verdict.rejected['full']).toBeGreaterThan(0);
  });

  it('beside others with which it does not fit into the caches, because the youngest waits', async () => {
    const requests =
      'inference.requests=[{ at: 500ms, prompt: The planets move around the Sun, tokensMax: 50, times: 4, every: 100ms }]';
    const limits = ['inference.cacheTokens=64', 'inference.chunkTokens=4', 'inference.patience=30s'];
    const { verdict, of } = await story([requests, ...limits, completes]);
    expect(verdict.findings).toEqual([]);
    expect(of('inference-deferred').length).toBeGreaterThan(0);
  });
});

describe('a request waits, and then fails with a reason', () => {
  const lastTwo = [`placement.servers.${server(2)}.layers=[4, 8]`];

  it.each<[string[], string, string]>([
    [[killed(3, 4, 5)], 'noRoute', 'no route leads through layers 4 to 7: '],
    [
      [killed(0, 1)],
      'noSecondOpinion',
      'no second server checks layers 0 to 3: add one, or set inference.verifyEvery to off',
    ],
    [
      [wrapped('false-activations', 0, 1)],
      'noSecondOpinion',
      `${[0, 1, 2].map(server).join(' and ')} disagree about layers 0 to 3`,
    ],
    [[midway('pause: { layer-server: 0..1 }, for: 20s'), ...lastTwo], 'noProgress', 'did not answer'],
  ])('%#', async (set, end, words) => {
    const { of } = await story(set);
    expect(of('inference-ended')).toMatchObject([{ end, words: expect.stringContaining(words) }]);
  });
});

it('model-on-phones convicts, loses and replaces the phones that it names, and its newcomer fetches layers and computes', async () => {
  const { observations, of } = await inferenceRun('scenarios/model-on-phones.yaml', 1);
  const replaced = of('inference-replaced').map(({ server: name, reason }) => `${name} ${reason}`);
  expect(replaced).toEqual(
    expect.arrayContaining([`${server(1)} convicted`, `${server(2)} linkDown`, `${server(3)} slow`]),
  );
  expect(observations.filter(({ node, kind }) => node === server(6) && kind === 'weights-fetched')).not.toEqual([]);
  expect(observations.filter(({ kind }) => kind === 'work-accepted').flatMap(({ data }) => data['servers'])).toContain(
    server(6),
  );
});

it('a server drops the sessions of a client that has fallen silent', async () => {
  const two = [
    'nodes.inference-client=2',
    'inference.requests=[{ at: 500ms, prompt: An orrery is }, { at: 4s, prompt: Mars }]',
  ];
  const { of } = await story([...two, midway('powerOff: { id: inference-client-00 }'), 'inference.sessionTimeout=2s']);
  expect(of('inference-session-expired')).toEqual(Array.from({ length: 4 }, () => ({ client: 'inference-client-00' })));
});

it('every request is completed with the right tokens under chaos, beside two Byzantine servers', async () => {
  const larger = [
    'nodes={ layer-server: 7, inference-client: 2 }',
    'placement.servers.layer-server-05={ layers: [2, 8] }',
    'placement.servers.layer-server-06={ layers: [0, 8] }',
    'inference.requests=[{ at: 500ms, prompt: An orrery is, tokensMax: 16, times: 3, every: 1s }]',
  ];
  const adversaries = fc.constantFrom(
    'false-activations',
    'rare-false-activations',
    'subtle-false-activations',
    'malformed-activations',
  );
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 1_000_000 }), adversaries, async (seed, adversary) => {
      const { verdict } = await inferenceRun('scenarios/inference-chaos.yaml', seed, [
        ...larger,
        wrapped(adversary, 1, 5),
      ]);
      expect(verdict.findings.filter((finding) => finding.class !== 'vacuous')).toEqual([]);
    }),
    { numRuns: 4, endOnFailure: true },
  );
});
