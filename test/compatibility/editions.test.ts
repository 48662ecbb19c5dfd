/** No edition is without a pinned trace. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { pinnedLines } from '../support/simulations/pinned-traces.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { editionPinsFile, editionsFolder, listEditionScenarios, readEdition } from './edition-pins.ts';

const ownPins = [...pinnedLines(editionPinsFile).keys()];
const pinnedPaths = [
  ...[...pinnedLines().keys()].map((file) => join(repositoryRoot, file)),
  ...ownPins.map((name) => join(editionsFolder, name)),
];

test('each scenario of the folder has a pin, and each pin a scenario', () => {
  expect(ownPins).toEqual(listEditionScenarios());
});

test.each([1, 2, 3, 4, 5])('edition %i has a pinned trace', (edition) => {
  expect(pinnedPaths.map(readEdition)).toContain(edition);
});
