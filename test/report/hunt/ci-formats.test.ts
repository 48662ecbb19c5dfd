/** Any text survives JUnit XML and GitHub's commands as text. */
import { execFileSync, spawnSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { annotationLine } from '../../../src/report/hunt/annotations.ts';
import type { CiProblem } from '../../../src/report/hunt/ci-problems.ts';
import { inertJson, inertLine } from '../../../src/report/hunt/digest-text.ts';
import { junitText } from '../../../src/report/hunt/junit.ts';
import { python } from '../../api/python.ts';

const pieces = ['<a>', ']]>', '&amp;', '"', '%0A', ':', '::', ',', '#', '##[', ' ', '\n', '\t', 'é', '😀'];
const unprintable = ['\0', '\r', '\u001B', '\uD800'];
const texts = fc.string({ unit: fc.constantFrom(...pieces, ...unprintable) });
const shown = (text: string): string =>
  Array.from(text, (sign) => (unprintable.includes(sign) ? '\uFFFD' : sign)).join('');

function problemOf(text: string): CiProblem {
  return { verdict: 'fail', name: text, title: text, message: text, details: [], file: text, line: 7 };
}

const reader = `
import json, sys, xml.etree.ElementTree as tree
root = tree.parse(sys.stdin.buffer).getroot()
cases = [[case.get('name'), *[[end.tag, end.get('message')] for end in case]] for case in root.iter('testcase')]
print(json.dumps([root.attrib, cases]))`;

it.skipIf(spawnSync(python, ['-V']).status !== 0)('an XML parser reads every case back (needs Python)', async () => {
  const messages = await fc.sample(texts, { numRuns: 100 });
  const suite = { name: 'a', wallSeconds: 1, problems: [], skipped: undefined, output: [...messages, '\uFFFF'] };
  const problems = [{ ...problemOf('died'), verdict: 'lost' }, ...messages.map(problemOf)];
  const input = junitText([suite, { ...suite, skipped: 'interrupted' }, { ...suite, problems }]);
  const [counts, cases] = JSON.parse(execFileSync(python, ['-c', reader], { input, encoding: 'utf8' }));
  expect(counts).toMatchObject({ tests: '103', failures: '100', errors: '1', time: '3.000' });
  expect(cases).toEqual([
    ['hunt'],
    ['hunt', ['skipped', 'interrupted']],
    ['died', ['error', 'died']],
    ...messages.map(shown).map((text) => [text, ['failure', text]]),
  ]);
});

it('an annotation is one command with three properties', async () => {
  await fc.assert(
    fc.property(texts, (text) => {
      const match = /^::error file=([^,:\n]*),line=7,title=([^,:\n]*)::(.*)$/u.exec(
        annotationLine('a', problemOf(text)),
      );
      expect(match?.slice(1).map(decodeURIComponent)).toEqual([text, `a: ${text}`, text].map(shown));
    }),
  );
});

it('no other line is a command', async () => {
  await fc.assert(
    fc.property(texts, (text) => {
      expect(`${inertLine(text)}\n${inertJson(text)}`).not.toMatch(/^\s*::|##\[/mu);
      expect(JSON.parse(inertJson(text))).toBe(text);
    }),
  );
});
