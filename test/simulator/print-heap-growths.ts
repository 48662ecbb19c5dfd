/** Prints as JSON by how many bytes the heap grows with each use of many names. The parameter is their number. */
import { Destinations } from '../../src/host/destinations.ts';
import { seedKey } from '../../src/kernel/draws.ts';
import { collectGarbage } from '../../src/platform/memory.ts';
import { Chance } from '../../src/simulator/chance.ts';

const names = Number(process.argv[2]);

function heapBytes(): number {
  collectGarbage();
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

/** Growth of the heap while `use` is called with many numbers; whatever it closes over stays alive. */
function growth(use: (number: number) => void): number {
  use(0);
  const before = heapBytes();
  for (let number = 1; number <= names; number += 1) use(number);
  const after = heapBytes();
  use(0);
  return after - before;
}

const chance = new Chance(1, 0);
const destinations = new Destinations('worker-00', seedKey(1, 0));
const kept = new Map<string, object>();

const growths = {
  'hashed keys': growth((number) => void destinations.of('worker-01', 'Bye').nextOfNumber(-1 - number)),
  'a node that starts again and again': growth((number) => {
    destinations.begin(number);
    destinations.drawKeyOf(destinations.of('worker-01', 'Hello'), { text: 'round=1', number: 1 }, 0);
  }),
  'declared keys': growth((number) => void destinations.of('worker-01', 'Hello').nextOfNumber(number)),
  'what stands': growth((number) => chance.fixedKey(`worker-${number} device`)),
  'saves, tasks and links': growth((number) => chance.ofNode('worker-00', number, `save model-${number}`, 0)),
  'a map that keeps them': growth((number) => void kept.set(`worker-${number} device`, { number })),
};
process.stdout.write(JSON.stringify(growths));
