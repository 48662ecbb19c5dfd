import { expect, it } from 'vitest';
import { client } from '../../../../src/actors/learning/client.ts';
import { leafStatesOf } from '../../../../src/authoring/actors/chart/leaf-states.ts';

it('a node is in the innermost states of its chart, and not in their groups', () => {
  const leaves = leafStatesOf(client);
  expect([...leaves]).toEqual(expect.arrayContaining(['seeking', 'requesting', 'following', 'stopping', 'done']));
  for (const group of ['client', 'asking', 'presence']) expect(leaves).not.toContain(group);
});
