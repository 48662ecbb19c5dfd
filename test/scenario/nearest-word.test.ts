import { describe, expect, it } from 'vitest';
import { editDistance } from '../../src/kernel/text/misspelt.ts';
import { nearestWord } from '../../src/scenario/nearest-word.ts';

describe('nearest word', () => {
  it.each([
    ['kill', 'kill', 0],
    ['kil', 'kill', 1],
    ['wroker', 'worker', 1],
    ['kitten', 'sitting', 3],
    ['', 'abc', 3],
    ['ca', 'abc', 3],
  ])('%s and %s are %i edits apart', (a, b, distance) => {
    expect(editDistance(a, b)).toBe(distance);
    expect(editDistance(b, a)).toBe(distance);
  });

  it('names the nearest candidate, or none when nothing is near', () => {
    expect(nearestWord('datset', ['rounds', 'dataset', 'model'])).toBe('dataset');
    expect(nearestWord('maxTokens', ['cacheTokens', 'tokensMax'])).toBe('tokensMax');
    expect(nearestWord('Loss', ['loss', 'boss'])).toBe('loss');
    expect(nearestWord('zebra', ['dataset', 'roundTimeout'])).toBeUndefined();
    expect(nearestWord('anything', [])).toBeUndefined();
  });

  it('names what the word is a part of, when nothing is near', () => {
    const phrases = [
      'a round closed without full attendance',
      'a round closed without full attendance, twice',
      'a bootstrap returned',
    ];
    expect(nearestWord('a round closed', phrases)).toBe(phrases[0]);
    expect(nearestWord('Timeout', ['rounds', 'roundTimeoutOfAll'])).toBe('roundTimeoutOfAll');
    expect(nearestWord('ring', ['a ring that goes round'])).toBeUndefined();
  });
});
