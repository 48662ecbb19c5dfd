/** A set that loses an item fails with the message that the guide to operations shows. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { timelineLines } from '../../src/kernel/verdicts/call-timeline.ts';
import { runScenario } from '../../src/testing/testing.ts';
import { readCases } from '../docs/pages.ts';
import { folderWith } from '../support/programs/programs.ts';

test('the set loses a tag unless its nodes gossip', async () => {
  const page = readCases('ready-checkers');
  const blocks = [...page.matchAll(/^```(?:ts|yaml)\n(?:\/\/|#) (\S+)\n(.*?)^```/gmsu)];
  const file = join(folderWith(Object.fromEntries(blocks.map(([, name, text]) => [name!, text!]))), 'tags.yaml');
  expect((await runScenario(file, { set: { 'tags.gossips': true } })).verdict).toBe('pass');

  const [finding] = (await runScenario(file)).findings;
  expect(readFileSync('docs/guides/operations.md', 'utf8')).toContain(finding!.message);
  expect(page).toContain(timelineLines(finding!.timeline).join('\n'));
});
