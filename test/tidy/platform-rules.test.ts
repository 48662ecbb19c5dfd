import { expect, test } from 'vitest';
import { checkPlatform } from './platform-rules.ts';
import { parseSource } from './syntax.ts';

const findLines = (text: string, path = 'test/a.test.ts') =>
  checkPlatform(parseSource({ path, text })).map(({ line }) => line);
const wrapInTest = (...lines: string[]): string => `test('a', () => {\n${lines.join('\n')}\n});\n`;

test.each([
  ["connect(port, '127.0.0.2');", 'loopbackRange'],
  ["readFileSync('/proc/self/stat');", 'linux'],
  ["run('--out', '/dev/full');", 'linux'],
  ["spawn('/bin/sh', words);", 'shell'],
  ["spawn('mkfifo', [path]);", 'shell'],
  ['expect(statSync(path).mode & 0o777).toBe(0o600);', 'fileModes'],
  ['chmodSync(path, 0o644);', 'fileModes'],
  ["child.kill('SIGSTOP');", 'signals'],
])('%s is found unless its own test first asks for %s', (use, feature) => {
  const guard = `skipWithout('${feature}');`;
  expect(findLines(wrapInTest(use))).toEqual([2]);
  expect(findLines(wrapInTest(use, guard))).toEqual([2]);
  expect(findLines(wrapInTest("skipWithout('other');", use))).toEqual([3]);
  expect(findLines(wrapInTest(guard) + wrapInTest(use))).toEqual([5]);

  expect(findLines(wrapInTest(guard, use))).toEqual([]);
  expect(findLines(wrapInTest(`checkWith('${feature}', () => { ${use} });`))).toEqual([]);
  expect(findLines(wrapInTest(use), 'test/a.long.test.ts')).toEqual([]);
});

test.each(["connect(port, '127.0.0.1');", 'chmodSync(path, 0o600);', '// As `/bin/sh` does.'])('%s passes', (code) => {
  expect(findLines(wrapInTest(code))).toEqual([]);
});
