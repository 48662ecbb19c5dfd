/** A server and a client stepped by a test, against peers and owners that ask for too much. */
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import type { Value, ValueMap } from '../../../src/kernel/codec.ts';
import type { ComputeCommand, Message } from '../../../src/kernel/contract.ts';
import { plainDevice } from '../../../src/kernel/node/device.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import type { ForwardInput } from '../../../src/ml/transformer/task-inputs.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { fitReport } from '../../../src/protocols/device-policy/rules.ts';
import type { LayerStep } from '../../../src/protocols/inference/messages.ts';
import { inferenceOptionsOf } from '../../../src/protocols/inference/options.ts';
import { readDataFiles } from '../../../src/scenario/data/data-files.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { prepare } from '../../../src/scenario/prepare.ts';
import { SteppedActor } from '../../support/actors/stepped-actor.ts';

const [server, client] = ['layer-server-00', 'inference-client-00'];
const limits = 'sessions: 3, sessionsPerClient: 2, cacheTokens: 20, concurrency: 1, queue: 1, verifyEvery: off';
const file = fileURLToPath(new URL('../../protocols/inference/two-halves.yaml', import.meta.url));
const loaded = await loadScenario({ file, overrides: [`inference={ ${limits} }`, 'placement.askEvery=1h'], systems });
if (loaded.kind === 'refused') throw new Error(loaded.problems[0]!.message);
const data = await readDataFiles(loaded.scenario, loaded.registry, loaded.place, undefined);
if (data.kind === 'refused') throw new Error(data.problems[0]!.message);
const supplies = {
  files: data.files,
  gunzip: (bytes: Uint8Array) => bytes,
  sha256: sha256Node,
  publicKeyOf: () => new Uint8Array(32),
};
const { specifications } = prepare(loaded.scenario, loaded.registry, supplies, new BlobStore(sha256Node));
const { digest: model } = inferenceOptionsOf(specifications[0]!.config).manifest;

function started(id: string): SteppedActor {
  const { role, config } = specifications.find((each) => each.id === id)!;
  return new SteppedActor(role, id, config).tell({ type: 'restored', records: {}, damaged: [] });
}

const taskOf = ({ commands }: SteppedActor) =>
  commands.find((command): command is ComputeCommand => command.type === 'compute');

describe('a server', () => {
  /** It has measured its speed and loaded the layers 0 to 3. */
  function serving(): SteppedActor {
    const actor = started(server);
    const tasks = [taskOf(actor), taskOf(actor.tell({ type: 'deviceRead', device: plainDevice }))];
    for (let task = tasks[0] ?? tasks[1]; task !== undefined; task = taskOf(actor)) {
      const result = task.task.endsWith('load') ? null : { flops: 1e6 };
      actor.wait(1_000).tell({ type: 'computed', task: task.task, key: task.key, result });
    }
    return actor;
  }
  const stepOf = (changes: Partial<LayerStep> = {}): LayerStep => ({
    kind: 'LayerStep',
    session: '0.1',
    step: 1,
    model,
    from: 0,
    to: 4,
    position: 0,
    prefix: '0'.repeat(64),
    tokens: [1],
    activations: [],
    draw: null,
    ...changes,
  });
  const nan = new Uint8Array(new Float32Array(64).fill(NaN).buffer);

  it.each<[Partial<LayerStep>, string]>([
    [{ model: 'f'.repeat(64) }, 'otherModel'],
    [{ to: 5 }, 'notHeld'],
    [{ position: 1 }, 'unknownSession'],
    [{ tokens: [] }, 'badStep'],
    [{ tokens: [512] }, 'badStep'],
    [{ from: 3, to: 2, tokens: [], activations: [new Uint8Array(256)] }, 'badStep'],
    [{ from: 1, tokens: [], activations: [nan] }, 'badStep'],
    [{ from: 1, tokens: [], activations: [new Uint8Array(255)] }, 'badStep'],
    [{ tokens: Array<number>(21).fill(1) }, 'full'],
    // The result of 241 tokens would not fit into a frame.
    [{ tokens: Array<number>(240).fill(1) }, 'full'],
    [{ tokens: Array<number>(241).fill(1) }, 'badStep'],
  ])('refuses bad step %# without computing it', (changes, reason) => {
    const actor = serving().hear(client, stepOf(changes));
    expect([actor.sent, actor.rejected, actor.asked]).toMatchObject([
      [{ message: { kind: 'LayerStepRefused', reason } }],
      [reason],
      [],
    ]);
  });

  it('leaves room for other clients, and has room again when a link breaks', () => {
    const actor = serving();
    const open = (from: string, session: string): string => actor.hear(from, stepOf({ session })).rejected[0] ?? 'open';
    expect(['0.1', '0.2', '0.3'].map((session) => open(client, session))).toEqual(['open', 'open', 'full']);
    expect(['0.1', '0.2'].map((session) => open('inference-client-01', session))).toEqual(['open', 'full']);
    actor.tell({ type: 'linkDown', peer: client, reason: 'reset' });
    expect(open('inference-client-01', '0.2')).toBe('open');
  });

  it('takes clients in turn', () => {
    const actor = serving();
    const { task, key } = taskOf(actor.hear(client, stepOf()))!;
    actor.hear(client, stepOf({ session: '0.2', to: 3 })).hear('inference-client-01', stepOf({ to: 2 }));
    actor.tell({ type: 'computeFailed', task, key, reason: 'no memory' });
    expect((taskOf(actor)!.input as ForwardInput).span.layers).toHaveLength(2);
  });

  it('batches the steps that came during a batch, and computes a repeated step once', () => {
    const actor = serving();
    const { task, key } = taskOf(actor.hear(client, stepOf()))!;
    for (const [from, session] of [
      [client, '0.1'],
      [client, '0.2'],
      ['inference-client-01', '0.1'],
    ] as const) {
      expect(actor.hear(from, stepOf({ session })).asked).toEqual([]);
    }
    const past = { prefix: '', tokens: 1, inputs: [], from: 0, to: 4 };
    const steps = [{ past, tokens: [], activations: [new Uint8Array(256)] }];
    const { sent } = actor.tell({ type: 'computed', task, key, result: { steps } });
    expect((taskOf(actor)!.input as ForwardInput).requests).toHaveLength(2);
    expect([actor.hear(client, stepOf()).sent, actor.asked]).toEqual([sent, []]);
    expect(sent).toMatchObject([{ to: client, message: { kind: 'LayerStepDone' } }]);
  });
});

describe('a client', () => {
  const sampling = { temperature: 0, topK: 0, topP: 1, seed: 0 };
  const outcomes = ({ commands }: SteppedActor): Value[] =>
    commands.flatMap((command) =>
      command.type === 'answer' ? [command.result] : command.type === 'decline' ? [command.reason] : [],
    );
  const operate = (actor: SteppedActor, verb: string, input: ValueMap): Value[] =>
    outcomes(actor.tell({ type: 'operation', id: verb, name: `inference.${verb}`, input }));
  const begin = (actor: SteppedActor, prompt: readonly number[], tokensMax = 2) =>
    operate(actor, 'begin', { prompt, tokensMax, sampling });
  const offering = (roundTripUs: number): Message => ({
    kind: 'LayersOffered',
    askedAt: null,
    offer: {
      model,
      incarnation: 0,
      revision: 1,
      memoryBytes: 1e9,
      flopsPerSecond: 1e9,
      bitsPerSecond: 1e9,
      roundTripUs,
      device: fitReport,
      hasAllWeights: true,
      serving: { from: 0, to: 8 },
      fixed: null,
      plan: [],
    },
  });
  const [offered, other] = [offering(1_000), 'layer-server-01'];
  const stepsOf = ({ sent }: SteppedActor) =>
    sent.flatMap(({ to, message }) =>
      message.kind === 'LayerStep' ? [{ ...(message as LayerStep), server: to }] : [],
    );

  it('finishes on a slow server, although another claims to be fast and refuses every step', () => {
    const actor = started(client).hear(server, offering(1_000_000)).hear(other, offered);
    begin(actor, [1], 3);
    let [underWay, ticks, dismissals] = [{ ...stepsOf(actor)[0]!, sentAt: 0 }, 0, 0];
    for (; ticks < 200 && actor.isIn('generating'); ticks += 1) {
      const { server: asked, session, step, sentAt } = underWay;
      actor.wait(100_000);
      if (asked === other) actor.hear(other, { kind: 'LayerStepRefused', session, step, reason: 'full' });
      else if (ticks - sentAt < 10) actor.hear(other, offered);
      else actor.hear(server, { kind: 'LayerStepDone', session, step, tokens: [7], activations: [] });
      dismissals += Number(actor.recorded.includes('inference-replaced'));
      for (const next of stepsOf(actor)) underWay = { ...next, sentAt: ticks };
    }
    expect([actor.recorded.includes('inference-timed'), dismissals]).toEqual([true, 1]);
  });

  it('returns to a fast server some minutes after it was late', () => {
    const actor = started(client).hear(server, offered).hear(other, offering(5_000));
    const chosenAfter = (waitUs: number): string => {
      const request = begin(actor.wait(waitUs), [1])[0] as ValueMap;
      const chosen = stepsOf(actor)[0]!.server;
      operate(actor.wait(waitUs === 0 ? 400_000 : 0).hear(server, offered), 'cancel', request);
      return chosen;
    };
    expect([0, 10_000_000, 300_000_000].map(chosenAfter)).toEqual([server, other, server]);
  });

  it('declines what is too long, unknown or too much, and runs the next request when one is cancelled', () => {
    const actor = started(client).hear(server, offered);
    expect([...begin(actor, [1], 512), ...begin(actor, Array<number>(20).fill(1)), ...begin(actor, [512])]).toEqual([
      'contextTooLong',
      'contextTooLong',
      'badToken',
    ]);
    const [first, , third] = [5, 6, 7].flatMap((token) => begin(actor, [token]));
    expect(third).toBe('busy');
    expect(operate(actor, 'read', { ...(first as ValueMap), from: 0 })).toEqual([]);
    expect(operate(actor, 'cancel', first as ValueMap)).toEqual([{ tokens: [], end: 'cancelled', words: '' }, {}]);
    expect(actor.sent).toMatchObject([
      { message: { kind: 'LayerSessionClosed' } },
      { message: { kind: 'LayerStep', tokens: [6] } },
    ]);
    expect(operate(actor, 'read', { ...(first as ValueMap), from: 0 })).toEqual(['unknownRequest']);
  });

  it('streams tokens to its owner, and observes none of them', () => {
    const actor = started(client);
    expect(operate(actor, 'model', {})).toMatchObject([{ ready: false, route: [] }]);
    expect(operate(actor.hear(server, offered), 'model', {})).toMatchObject([
      { ready: true, route: [{ server, from: 0, to: 8 }] },
    ]);
    const request = begin(actor, [487])[0] as ValueMap;
    const { session } = actor.sent[0]!.message as LayerStep;
    const observed = [...actor.commands];
    for (const [from, token] of [488, 489].entries()) {
      expect(operate(actor, 'read', { ...request, from })).toEqual([]);
      actor.hear(server, { kind: 'LayerStepDone', session, step: from + 1, tokens: [token], activations: [] });
      expect(outcomes(actor)).toEqual([{ tokens: [token], end: from === 0 ? null : 'length', words: '' }]);
      observed.push(...actor.commands);
    }
    const records = JSON.stringify(observed.filter(({ type }) => type === 'record'));
    expect(records).toContain('inference-token');
    expect(records).not.toMatch(/\b48[789]\b/u);
    expect(actor.finished).toBe(false);
  });
});
