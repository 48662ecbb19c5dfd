/** The draws of recorded traffic. They depend on the recorder's arguments, so that no two recordings share sessions. */
import { seededRandom } from '../seeded-random.ts';

export const { randomBytes, randomFraction, randomInt } = seededRandom(`traffic ${process.argv.slice(2).join(' ')}`);
