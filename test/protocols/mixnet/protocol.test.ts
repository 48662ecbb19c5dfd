import { describe, expect, it } from 'vitest';
import { Evaluation } from '../../../src/judge/evaluate.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { mixnetInvariants, mixnetPhrases } from '../../../src/protocols/mixnet/invariants.ts';
import { drawRoute, layersOf } from '../../../src/protocols/mixnet/routes.ts';
import { mixnetRun } from '../../support/networks/mixnet-runs.ts';
import { observed } from '../../support/simulations/observations.ts';

describe('routes', () => {
  const mixes = ['mix-00', 'mix-01', 'mix-02', 'mix-03', 'mix-04', 'mix-05'];
  const bytes = new Uint8Array(32);
  const keysOf = (nodes: readonly string[]) =>
    Object.fromEntries(nodes.map((node) => [node, { node, epoch: 1, serial: 0, publicKey: bytes, signature: bytes }]));
  const choice = {
    through: layersOf(mixes, 3),
    to: 'end-00',
    keys: keysOf([...mixes, 'end-00']),
    avoided: [],
    meanDelay: 1_000,
  };
  const routes = (more = {}) =>
    Array.from({ length: 2_000 }, (_, dice) => drawRoute({ ...choice, ...more }, dice, 'test')!);

  it('take one mix of each layer, with exponential delays', () => {
    const drawn = routes();
    expect(new Set(drawn.map((route) => route.map(({ node }) => node).join())).size).toBe(8);
    const delays = drawn.flatMap((route) => route.slice(0, 3).map(({ delay }) => delay));
    for (const means of [0.5, 1, 3]) {
      expect(delays.filter((delay) => delay > 1_000 * means).length / delays.length).toBeCloseTo(Math.exp(-means), 1.5);
    }
  });

  it('avoid suspected mixes while a layer has another, and need keys', () => {
    const used = new Set(
      routes({ avoided: ['mix-00', 'mix-01', 'mix-04'] })
        .flat()
        .map(({ node }) => node),
    );
    expect([...used].sort()).toEqual(['end-00', ...mixes.slice(1)]);
    expect(drawRoute({ ...choice, keys: keysOf(mixes) }, 1, 'test')).toBeUndefined();
    expect(drawRoute({ ...choice, keys: keysOf(['mix-00', 'mix-01', 'end-00']) }, 1, 'test')).toBeUndefined();
  });
});

describe('the properties', () => {
  type Line = readonly [node: string, kind: string, data: ValueMap];
  function findingsOf(...lines: readonly Line[]): string {
    const expectations = [{ property: mixnetPhrases[0]!, breaks: false }];
    const evaluation = new Evaluation({ invariants: mixnetInvariants, expectations, faults: [] });
    for (const [at, line] of lines.entries()) evaluation.observe(observed(at, ...line));
    return evaluation
      .finish({ sequence: 99, at: 99, complete: true, because: 'over' })
      .findings.map(({ message }) => message)
      .join('\n');
  }
  const message = { id: '1', text: 'aa' };
  const written: Line = ['a-00', 'mix-message-written', { ...message, to: 'b-00' }];
  const received: Line = ['b-00', 'mix-message-received', message];
  const answered: Line = ['a-00', 'mix-message-answered', message];
  const forwarded: Line = ['mix-00', 'mix-forwarded', { packet: 'p' }];
  const killed = (node: string): Line => [node, 'world-killed', {}];

  it("allow a second arrival after the receiver's restart, and no answer after the sender's", () => {
    expect(findingsOf(written, forwarded, received, killed('b-00'), received, answered)).toBe('');
    expect(findingsOf(written, killed('a-00'))).toBe('');
  });

  it.each<readonly [string, readonly Line[]]>([
    ['forwarded the packet p twice', [forwarded, killed('mix-00'), forwarded]],
    ['received the message 1 twice', [written, received, killed('c-00'), received]],
    ['in place of b-00', [written, ['c-00', 'mix-message-received', message]]],
    ['received the message 1 changed', [written, ['b-00', 'mix-message-received', { id: '1', text: 'ab' }]]],
    ['took ab as the reply', [written, ['a-00', 'mix-message-answered', { id: '1', text: 'ab' }]]],
    ['1 of 1 messages were not answered', [written, received]],
    ['no client wrote a message', []],
  ])('find: %s', (words, lines) => expect(findingsOf(...lines)).toContain(words));
});

it.each([
  ['mixnet.overlap=12s', 'the overlap must be shorter than an epoch'],
  ['mixnet.layers=7', '7 layers need as many mixes, and there are 6'],
  ['mixnet.delay=5m', 'the mean delay may be 4m at most'],
  ['mixnet.sendEvery=0s', 'at least 1ms'],
  ['nodes.mix-directory=2', 'exactly one directory'],
  ['nodes.mix-client=1', 'a single client has no contact'],
  ['nodes.mix-client=251', 'at most 256 mixes and clients'],
])('a scenario with %s is refused', async (setting, words) => {
  await expect(mixnetRun('scenarios/mix-dies.yaml', 1, [setting, 'faults=[]', 'wrap={}'])).rejects.toThrow(words);
});
