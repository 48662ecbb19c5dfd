/** The jobs `compress` and `expand`, and what merges, own jobs and attacks do with a `Packed`. */
import { join } from 'node:path';
import { Count, protocol, role, Schema, task } from 'orrery';
import { compress, expand, job, learning, merge, Packed, Tensors, Vector } from 'orrery/ml';
import { describe, expect, test } from 'vitest';
import { findBlobSize, findLargestBlob } from '../../../../src/authoring/protocols/schemas/sized-blobs.ts';
import { weakenedKind } from '../../../../src/kernel/verdicts/notes.ts';
import { dataOf, distanceOf, first, modelOf, resultOf, runBuiltIn, runFlat, tensor, weightsOf } from './runs.ts';

const file = join(import.meta.dirname, 'packing.ts');
const runPacking = (words = {}) => runFlat({ roles: { server: file, device: file }, ...words });
const topK = { name: 'top-k', keep: '20%' };
const warningsOf = ({ execution }) => (execution.outcome.warnings ?? []).filter((line) => line.includes('no effect'));

describe('federated averaging with compression', () => {
  const withStatistics = { layers: ['dense 5', 'batchnorm', 'relu', 'dense 3'] };
  test.for([
    ...['off', 'int8', 'qsgd', 'sign', 'ternary', topK].map((compression) => ({ compression })),
    { compression: { name: 'qsgd', levels: 2, errorFeedback: true }, model: withStatistics },
    { compression: { name: 'sign', errorFeedback: false }, aggregate: 'median', byzantine: 1 },
  ])('gives the weights of the built-in rounds, bit for bit, with %j', async (training) => {
    const own = await runPacking({ training });
    expect([own.verdict, warningsOf(own)]).toEqual(['pass', []]);
    expect(modelOf(own)).toBe(modelOf(await runBuiltIn({ training })));
  });

  test('a role that forgets its residual gets other weights, and a warning', async () => {
    const training = { compression: topK };
    const run = await runPacking({ training, packing: { forgetsResidual: true } });
    expect(modelOf(run)).not.toBe(modelOf(await runBuiltIn({ training })));
    expect(warningsOf(run)).toEqual([expect.stringContaining('the error feedback of top-k had no effect')]);
  });

  test('roles that never compress get a warning', async () => {
    const run = await runFlat({ training: { compression: 'int8' } });
    expect(warningsOf(run)).toEqual([expect.stringContaining('no node has run the job compress')]);
  });

  test.for(['off', 'int8'])('expanding first changes neither weights nor shares under %s', async (compression) => {
    const training = { compression, partition: 'dirichlet', alpha: 2 };
    const builtIn = await runBuiltIn({ training });
    const shares = resultOf(builtIn).sites.map(({ share }) => expect.closeTo(share, 12));
    for (const expands of [false, true]) {
      const own = await runPacking({ training, packing: { expands } });
      expect(modelOf(own)).toBe(modelOf(builtIn));
      expect(resultOf(own).sites.map(({ share }) => share)).toEqual(shares);
    }
  });

  test('the network carries only the compressed bytes', async () => {
    const measure = async (compression) => {
      const { execution } = await runPacking({ training: { compression, model: 'mlp', hidden: 256, rounds: 1 } });
      return execution.bytesByKind['Update'] / 7;
    };
    // The model has 2,051 weights. `sign` takes a bit for each, and a scale for each of three blocks.
    const plain = await measure('off');
    expect(plain - 4 * 2_051).toBeLessThan(300);
    expect(plain - (await measure('sign'))).toBeCloseTo(4 * 2_051 - (257 + 12), -1);
  });
});

describe('attacks', () => {
  const wrap = (as: string, liar = 'device') => ({ [liar]: { who: '0..1', as } });

  test.for(['ipm', 'alie', 'gaussian', 'min-max', 'mimic', 'optimal-ipm', 'zero'])(
    '%s sends what it sends in the built-in rounds',
    async (as) => {
      const training = { compression: 'int8', aggregate: 'trimmed-mean', byzantine: 2 };
      const own = await runPacking({ training, wrap: wrap(as) });
      expect(modelOf(own)).toBe(modelOf(await runBuiltIn({ training, wrap: wrap(as, 'worker') })));
      expect(dataOf(own, weakenedKind)).toEqual([]);
      expect(resultOf(own).sites).toHaveLength(7);
    },
  );

  test.for(['sign-flip', 'stale-replay'])("%s changes the model, and not the attacker's residual", async (as) => {
    const training = { compression: topK };
    const [honest, attacked] = [await runPacking({ training }), await runPacking({ training, wrap: wrap(as) })];
    const findResidual = ({ observations }) =>
      observations.find(({ kind, node, data }) => kind === 'kept' && node === 'device-00' && data.round === 1).data;
    expect(modelOf(attacked)).not.toBe(modelOf(honest));
    expect(findResidual(attacked)).toEqual(findResidual(honest));
  });

  test('a packed model is forged through its difference from the weights that the node began with', async () => {
    const words = { training: { compression: { name: 'top-k', keep: '100%' } }, wrap: wrap('sign-flip') };
    const ofModels = weightsOf(await runPacking({ ...words, packing: { sendsModels: true } }));
    expect(distanceOf(ofModels, weightsOf(await runFlat({ wrap: words.wrap })))).toBeLessThan(1e-5);
  });

  test('non-finite reaches a Packed without compression, and is refused with it', async () => {
    const run = await runPacking({ wrap: wrap('non-finite') });
    const uncounted = resultOf(run).sites.filter(({ rounds }) => rounds === 0);
    expect(uncounted.map(({ site }) => site)).toEqual(['device-00', 'device-01']);
    const compressing = runPacking({ training: { compression: 'int8' }, wrap: wrap('non-finite') });
    await expect(compressing).rejects.toThrow('no method of compression encodes NaN');
  });
});

const Lists = Schema.Record(Schema.String, Schema.Array(Schema.Finite));
const make = job('made', {
  gives: { tensors: Tensors },
  run: () => ({ tensors: { h: tensor([1, -400, 3, 2], [2, 2]), y: { ...tensor([7, 1]), isInteger: true } } }),
});
const read = job('read', {
  takes: { packed: Packed },
  gives: { numbers: Lists, integers: Schema.Array(Schema.String) },
  run: ({ packed }) => ({
    numbers: Object.fromEntries(Object.entries(packed).map(([name, { values }]) => [name, [...values]])),
    integers: Object.keys(packed).filter((name) => packed[name].isInteger),
  }),
});
const fill = task('fill', {
  run: ({ bytes }, context) => context.write(new Uint8Array(bytes).fill(255)),
  work: () => 1,
});

/** Runs one device with these handlers, and gives the events of some of its jobs. It may send to a reading server. */
async function runDevice(start, on, { compression = { name: 'top-k', keep: '25%' }, ...words } = {}) {
  const events = [];
  const note = (type) => [type, (data) => void events.push({ type, ...data })];
  const noting = Object.fromEntries(['compressed', 'expanded', 'merged', 'read', 'jobFailed'].map(note));
  const messages = protocol('one', { messages: { Part: { packed: Packed, weights: Vector } } });
  const one = learning(messages, { learners: 'device', updates: 'Part', jobs: [make, read] });
  const roles = [
    role('device', { protocol: one, knows: ['server'], tasks: [fill], start, on: { ...noting, ...on } }),
    role('server', { protocol: one, on: { ...noting, Part: ({ packed }, node) => read(node, { round: 1, packed }) } }),
  ];
  const scenario = { roles: {}, nodes: { device: 1, server: 1 }, expect: [{ sometimes: 'job-done' }] };
  const run = await runFlat({ ...scenario, training: { compression }, ...words }, { roles });
  return { run, events };
}

describe('tensors', () => {
  const start = (node) => make(node, { round: 1 });
  const made = ({ round, tensors }, node) => compress(node, { round, tensors });
  const send = ({ packed }, node) => node.send(node.known.server, 'Part', { packed, weights: first(node) });

  test.for([
    [{}, [0, -400, 0, 0]],
    [{ compression: 'off' }, [1, -400, 3, 2]],
    [{ wrap: { device: { count: 1, as: 'sign-flip' } } }, [0, 400, 0, 0]],
  ])('with %j an own job gets them as %j, and their integers exactly', async ([words, h]) => {
    const { events } = await runDevice(start, { made, compressed: send }, words);
    expect(events).toMatchObject([{ type: 'read', numbers: { h, y: [7, 1] }, integers: ['y'] }]);
  });

  test('error feedback sends later what it has left out', async () => {
    let tensors;
    const on = {
      made(event, node) {
        ({ tensors } = event);
        made(event, node);
      },
      compressed({ round, packed, residual }, node) {
        if (round === 1) compress(node, { round: 2, tensors, residual });
        else read(node, { round, packed });
      },
    };
    const { events } = await runDevice(start, on, { compression: { name: 'top-k', keep: '50%' } });
    expect(events[0].numbers.h).toEqual([0, -400, 0, 4]);
  });

  test('expand and a residual of another size fail with the remedy', async () => {
    function compressed({ round, packed, residual }, node) {
      expand(node, { round, packed });
      compress(node, { round, vector: first(node), residual });
    }
    const { events } = await runDevice(start, { made, compressed });
    expect(Object.fromEntries(events.map((event) => [event.job, event.reason]))).toEqual({
      expand: expect.stringContaining('give it to a job of your own'),
      compress: expect.stringContaining('the residual has 6 numbers, and 15 are to be compressed'),
    });
  });
});

test('the tag decides how a vector is rounded', async () => {
  const start = (node) => ['a', 'a', 'b'].forEach((tag) => compress(node, { round: 1, tag, vector: first(node) }));
  const { events } = await runDevice(start, {}, { compression: 'qsgd' });
  expect(new Set(events.map(({ packed }) => packed.packedValues.blob)).size).toBe(2);
});

// Top-k keeps 4 of 15 weights in 19 bytes.
test.for([19, 5])('%i malformed bytes are left out of a merge, and fail any other job', async (bytes) => {
  let sound;
  const on = {
    compressed({ packed }, node) {
      sound = packed;
      node.compute(fill.name, 'bad', { bytes });
    },
    computed({ result }, node) {
      const packed = { packedValues: result };
      const updates = [
        { from: 'device-00', update: sound },
        { from: 'device-01', update: packed },
        { from: 'device-02', update: { ...sound, tensors: { shapes: { h: [15] }, integers: [] } } },
      ];
      merge(node, { round: 1, weights: first(node), updates });
      expand(node, { round: 1, packed });
      read(node, { round: 1, packed });
    },
  };
  const { events } = await runDevice((node) => compress(node, { round: 1, vector: first(node) }), on);
  expect(sound.packedValues.bytes).toBe(19);
  expect(Object.fromEntries(events.map((event) => [event.job ?? event.type, event.reason ?? event.counted]))).toEqual({
    merged: ['device-00'],
    expand: expect.stringContaining('a Packed is malformed'),
    read: expect.stringContaining('the field packed is malformed'),
  });
});

test('a Packed has the limits of Tensors, and room for a vector of a large model', () => {
  const packedValues = { blob: 'a'.repeat(64), bytes: 8 };
  const accepts = (length: number) =>
    Schema.is(Packed)({ packedValues, tensors: { shapes: { h: [length] }, integers: [] } });
  expect([accepts(2 ** 26), accepts(2 ** 26 + 1)]).toEqual([true, false]);
  const config = { training: { firstWeights: { ...packedValues, bytes: 2 ** 30 } } };
  expect(findLargestBlob(findBlobSize(Packed.ast), config)).toBeGreaterThan(2 ** 30);
});

test('wrong calls name the remedy', async () => {
  expect(() => job('packs', { gives: { packed: Packed }, run: () => ({}) })).toThrow('and then call compress');
  const { run } = await runDevice((node) => compress(node, { round: 1 }), {});
  expect(JSON.stringify(run.findings)).toContain('exactly one of its fields');
});

// The name of a message begins with a capital letter, so no message can have the name of a job's event.
test('a role of 0.4.0 keeps its timer, task, observation and record of the same names', async () => {
  const seen = [];
  const named = task('compressed', { run: (n) => n + 1, work: () => 1 });
  const early = protocol('early', { messages: {}, observations: { compressed: { n: Count } } });
  const device = role('device', {
    protocol: learning(early, { learners: 'device' }),
    tasks: [named],
    disk: { expanded: 0 },
    start: (node) => node.after('1ms', 'compressed'),
    timers: { compressed: (node) => node.compute(named.name, 'expanded', 1) },
    on: {
      computed: ({ result }, node) => node.save({ expanded: result }).thenObserve('compressed', { n: result }),
      saved: ({ key, value }) => void seen.push([key, value]),
    },
  });
  const run = await runFlat(
    { roles: {}, nodes: { device: 1 }, expect: [{ sometimes: 'compressed' }] },
    { roles: [device] },
  );
  expect([run.verdict, seen]).toEqual(['pass', [['expanded', 2]]]);
});
