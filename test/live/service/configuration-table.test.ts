/** The table of docs/operate/live.md says what the program takes: make it anew from the failure of this test. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { nodeKeyNames, nodeKeys, type NodeKey } from '../../../src/live/service/node-keys.ts';

it('docs/operate/live.md has every key of a node with its meaning and default', () => {
  const rows = nodeKeyNames.map((name) => {
    const { about, default: otherwise = '' }: NodeKey = nodeKeys[name];
    return `| \`${name}\` | ${about} | ${otherwise} |`;
  });
  const table = ['| key | says | default |', '|---|---|---|', ...rows].join('\n');
  const page = readFileSync(new URL('../../../docs/operate/live.md', import.meta.url), 'utf8');
  expect(page.match(/^\| key \| says.*\n(?:\|.*\n)*/mu)?.[0].trimEnd()).toBe(table);
});
