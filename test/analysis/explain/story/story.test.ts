/** The story of a failure whose causes are known: a lost copy, and a death that takes the other one. */
import { expect, test } from 'vitest';
import { whyGraph } from '../../../../src/analysis/explain/graph.ts';
import { whyLines } from '../../../../src/analysis/explain/words.ts';
import { gapsFile, lostNumbers } from '../../gaps/faults.ts';
import { asked } from '../asked.ts';

const file = 'test/analysis/explain/story/copies.yaml';
const link = (id: string, to: string, what: string, at = '900ms'): string =>
  `{ id: ${id}, at: ${at}, for: 200ms, link: { from: all, to: { id: ${to} }, messages: [Copy], ${what} } }`;

test('it follows the values through what each needed fault did, and leaves out heartbeats', async () => {
  const explanation = await asked(file);
  const { text } = explanation;
  expect(text).toContain('needs 2 of 3 faults, by a run without each: unheard, death\nnot needed: harmless');
  const told = [
    'CREATES "red"',
    'lost Copy word=red to copier-02',
    'STORES "red"',
    'it had "red"',
    'LOSES "red"',
    'CREATES "blue"',
  ];
  expect(text).toMatch(new RegExp(told.join('.*'), 'su'));
  expect(text).not.toMatch(/copier-0\d (?:Beat|timer "beat")/u);
  expect(whyGraph(explanation, { scenario: 'copies' })).toMatchObject({
    needs: { areEnough: true, faults: [{ without: 'passes' }, { without: 'fails alike' }, { without: 'passes' }] },
    story: { disputed: ['"red"', '"blue"'] },
  });
});

test('of two faults that each suffice, one is told as replaceable', async () => {
  const faults = [link('late', 'copier-01', 'delay: 2s'), link('later', 'copier-01', 'delay: 3s')];
  const { needs, text } = await asked(file, [`faults=[${faults.join()}]`]);
  expect(needs.faults.map(({ need }) => need).sort()).toEqual(['replaceable', 'spare']);
  expect(text).toContain('held back Copy word=red to copier-01');
});

test('a delayed message is told with its delay, and again when it arrives', async () => {
  const faults = [
    link('late', 'copier-01', 'delay: 500ms'),
    link('first', 'copier-02', 'loss: 100%'),
    link('second', 'copier-02', 'loss: 100%', '1900ms'),
  ];
  const { text } = await asked(file, [`faults=[${faults.join()}]`], { begin: () => AbortSignal.abort() });
  expect(text).toMatch(/delayed Copy word=red to copier-01 \(took [56]\d\d ms\).*\(delayed by late\)/su);
});

test('faults for which the time is over are called untested, and still told', async () => {
  const time = new AbortController();
  const { needs, text } = await asked(file, [], { begin: () => time.signal, onRun: () => time.abort() });
  expect(needs.faults.map(({ need }) => need)).toEqual(['untested', 'untested', 'needed']);
  expect(text).toContain('2 of 3 faults not tested: give more --seconds');
  expect(text).toContain('lost Copy word=red');
});

test('a stall is told with the fault that it needs, and the message that this lost', async () => {
  const { text } = await asked('test/canaries/missing-timeout/found.yaml');
  expect(text).toMatch(/needs 1 of 1 fault.*! counter-00 .*lost OrderPlaced order=6 attempt=0 from customer/su);
});

test('it tells each of thirty needed faults', async () => {
  const { text } = await asked(gapsFile, lostNumbers(30));
  for (let number = 1; number <= 30; number += 1) expect(text).toContain(`Counted number=${number} `);
});

test('an adversary counts as a fault', async () => {
  const { needs } = await asked('test/canaries/equivocation/found.yaml');
  expect(needs.faults).toMatchObject([{ id: 'wrap.proposer', need: 'needed' }]);
});

test('a value that leaves the field where most nodes hold it is dropped, though a copy stays', async () => {
  const { text } = await asked(file, ['roles.copier=./forgetful.ts', 'faults=[]']);
  expect(text.match(/DROPS [^;\n]*/gu)).toEqual(['DROPS "red" from kept.log']);
});

test('a fault without which the same property fails is not counted among the needed ones', async () => {
  const explanation = await asked(file);
  const { needs } = explanation;
  const faults = needs.faults.with(0, { ...needs.faults[0]!, without: 'fails by other steps' });
  expect(whyLines({ ...explanation, needs: { ...needs, faults } }, { scenario: file, seed: 1 }).join('\n')).toContain(
    'needs 1 of 3 faults, by a run without each: death\nthe same expectation still fails, by other steps, without: unheard',
  );
});
