import { expect, test } from 'vitest';
import { randomBytes, randomInt } from './random.ts';
import { seededRandom } from './seeded-random.ts';

const drawnByFile = randomBytes(16);

test.each(['one test', 'another'])('%s draws by its title', (name) => {
  const own = seededRandom(`random.test.ts ${name} draws by its title`);
  const drawn = [randomBytes(16), randomBytes(16)];
  expect(drawn).toEqual([own.randomBytes(16), own.randomBytes(16)]);
  expect(new Set([drawnByFile, ...drawn].map((bytes) => bytes.toString('hex'))).size).toBe(3);
});

test('a file draws by its path', () => {
  expect(drawnByFile).toEqual(seededRandom('random.test.ts ').randomBytes(16));
});

test('whole numbers fill their range, without its upper bound', () => {
  expect(new Set(Array.from({ length: 200 }, () => randomInt(3)))).toEqual(new Set([0, 1, 2]));
  expect(new Set(Array.from({ length: 200 }, () => randomInt(5, 7)))).toEqual(new Set([5, 6]));
});
