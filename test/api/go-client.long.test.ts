import { join } from 'node:path';
import { expect, it } from 'vitest';
import { frozenIn, nodeApiFile, textIn } from '../../tools/contracts/descriptions.ts';
import { goClientOf, goFile } from '../../tools/contracts/go-client.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { goIn, needsGo } from './go.ts';

it('the Go client passes its own tests and `go vet`', async (context) => {
  needsGo(context);
  expect(await goIn(join(repositoryRoot, 'sdk', 'go'), 'test', '-vet=all', '-trimpath', '.')).toMatch(/^ok\s/u);
});

it('the Go client is what its generator writes', (context) => {
  needsGo(context);
  expect(goClientOf(frozenIn(nodeApiFile)) === textIn(goFile)).toBe(true);
});
