/** Everything runs under the Node that npm installed, whatever the machine has besides. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repositoryRoot } from './tidy/sources.ts';

test('the node of npm scripts is version 26', () => {
  const node = join(repositoryRoot, 'node_modules', '.bin', 'node');
  expect(execFileSync(node, ['--version'], { encoding: 'utf8' })).toMatch(/^v26\./u);
});

test('the tests themselves run under Node 26', () => {
  expect(process.versions.node).toMatch(/^26\./u);
});
