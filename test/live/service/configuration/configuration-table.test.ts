/** The manual lists the settings of a node only in the generated reference of `orrery node`. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { nodeKeyNames, nodeKeys, type NodeKey } from '../../../../src/live/service/configuration/node-keys.ts';

it('docs/reference/cli.md has every key of a node with its meaning and default', () => {
  const page = readFileSync(new URL('../../../../docs/reference/cli.md', import.meta.url), 'utf8');
  const section = page.split('### ').find((text) => text.startsWith('orrery node\n')) ?? '';
  const options = section.split('\n  --').map((text) => text.replaceAll(/\s+/gu, ' '));
  for (const name of nodeKeyNames) {
    const { about, default: otherwise }: NodeKey = nodeKeys[name];
    const flag = name.replaceAll(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`);
    const option = options.find((text) => text.startsWith(`${flag} `));
    expect(option, name).toContain(about);
    expect(option?.match(/\(default: (.*?)\)/u)?.[1], name).toBe(otherwise);
  }
});
