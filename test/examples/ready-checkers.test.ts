/** The example of the guide to the ready checkers gives the output that the guide shows. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { timelineLines } from '../../src/kernel/verdicts/call-timeline.ts';
import { runScenario } from '../../src/testing/testing.ts';
import { folderWith } from '../support/programs/programs.ts';

test('the set loses a tag unless its nodes gossip', async () => {
  const page = readFileSync('docs/guides/ready-checkers.md', 'utf8');
  const blocks = [...page.matchAll(/^```(?:ts|yaml)\n(?:\/\/|#) (\S+)\n(.*?)^```/gmsu)];
  const file = join(folderWith(Object.fromEntries(blocks.map(([, name, text]) => [name!, text!]))), 'tags.yaml');
  expect((await runScenario(file, { set: { 'tags.gossips': true } })).verdict).toBe('pass');

  const [finding] = (await runScenario(file)).findings;
  expect(page).toContain(finding!.message);
  expect(page).toContain(timelineLines(finding!.timeline).join('\n'));
});
