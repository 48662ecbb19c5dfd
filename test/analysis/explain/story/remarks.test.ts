/** `why` points at an ignored arrival, at a send before its save, and at the state in which a node is stuck. */
import type { ScenarioRun } from 'orrery/testing';
import { assert, expect, test } from 'vitest';
import { explain } from '../../../../src/analysis/explain/explain.ts';
import { whyLines } from '../../../../src/analysis/explain/words.ts';
import { TrialRunner } from '../../../../src/run/trial.ts';
import { crash, runRegisters } from '../../../faults/calls/flawed-register.ts';
import { copy, judgedCopy, runCopies } from '../../replicated-set.ts';
import { asked } from '../asked.ts';

async function explainRun(run: ScenarioRun): Promise<string> {
  const answer = await explain({ ...run, trials: new TrialRunner(), depth: 4, signal: new AbortController().signal });
  assert(answer.kind === 'told');
  return whyLines(answer.explanation, { scenario: 'run', seed: 1 }).join('\n');
}

/** The first copy gets "blue" and later "red". One node is killed while "red" is being saved. */
async function explainBug(bug: string, victim: string, line?: object): Promise<string> {
  const words = {
    seed: 2,
    copy: { bug },
    disk: { save: '100ms' },
    operate: [
      { at: '200ms', node: victim, name: 'add', input: { item: 'blue' } },
      { at: '1490ms', node: 'copy-00', name: 'add', input: { item: 'red' } },
    ],
    faults: [{ id: 'crash', at: '1500ms', powerOff: { id: victim }, restart: '300ms' }],
    finally: { settle: '3s' },
    ...(line && { expect: [line] }),
  };
  return explainRun(await runCopies(words, line === undefined ? judgedCopy : copy));
}

test.each([
  ['a property that names no item', undefined],
  ['set', { always: 'set' }],
  ['converges by reads', { eventually: 'converges' }],
  ['converges by states', { eventually: 'converges', with: { state: { copy: ['items'] } } }],
])('a failure of %s shows the one node that ignored the item', async (_, line) => {
  const text = await explainBug('deaf after a restart', 'copy-01', line);

  expect(text).toMatch(
    /all faults have ended.*copy-01 Items [^\n]*\s*→ IGNORES "red" here and in \d later.*settle is over/su,
  );
  expect(text.match(/IGNORES|ANSWERS|SENDS/gu)).toHaveLength(1);
});

test.each(['answers early', 'saves later'])('a node that %s is shown to answer before its save', async (bug) => {
  const text = await explainBug(bug, 'copy-00');

  expect(text).toMatch(/ANSWERS before "red" is saved.*LOSES "red"/su);
  expect(text.match(/IGNORES|ANSWERS|SENDS/gu)).toHaveLength(1);
});

test('a node that forgets what it has saved is not said to answer early', async () => {
  const put = { at: '1s', node: 'register-01', name: 'put', input: { key: 'a', value: 'red' } };
  const operate = [put, { at: '3s', node: put.node, name: 'get', input: { key: 'a' } }];
  const words = { register: { flaw: 'forgetful' }, operate, faults: [crash], expect: [{ always: 'linearizable' }] };
  const text = await explainRun(await runRegisters(words));

  expect(text).toContain('LOSES "red"');
  expect(text).not.toContain('ANSWERS');
});

test('the acknowledgement that Zab sends before its history is saved', async () => {
  const { text } = await asked('test/canaries/published/zab/ack-before-history.witness.yaml', [], {
    begin: () => AbortSignal.abort(),
  });

  expect(text).toContain('SENDS AckNewLeader before (client-00 request=4) is saved');
});

test('a probe that times out is told where its node got it, after the state that is stuck', async () => {
  const text = await explainBug('silent after a restart', 'copy-00', { eventually: 'recovers' });

  expect(text).toMatch(/mode=silent \(was ready\).*\* copy-00 operation add probe:3 .*no answer, message or change/su);
});

test('a node without progress is told with what it waits for', async () => {
  const lines = [{ eventually: 'recovers', with: { progress: { register: 'worked' } } }];
  const words = { register: { flaw: 'silent' }, faults: [crash], finally: { settle: '1s' }, expect: lines };

  expect(await explainRun(await runRegisters(words))).toMatch(/register-01 last received.*flaw=silent \(was none\)/su);
});
