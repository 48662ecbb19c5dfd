/** Simulates a machine's queries to its name server, which the fault `dns` makes slow or fail. */
import { microsPerMs, type Micros } from '../../kernel/time.ts';
import { lookUpKind, type DnsFault } from '../../kernel/user-code/program-chart.ts';
import type { Alarm } from './clock.ts';
import type { Machine } from './machine.ts';

/** The time of an answer that a fault does not delay. It comes in a later step, so a crash on it cannot lose the hit. */
const answerUs = 2 * microsPerMs;
const nameLengthMax = 253;

/** Asks the name server of one machine. */
export class NameService {
  /** The faults in force, together. */
  fault: DnsFault | undefined;
  readonly #machine: Machine;

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  /**
   * Asks for a name, with one try for each of `timeoutsUs`. Without a fault, `done` is called at once. Returns a
   * function that abandons the query.
   */
  ask(name: string, timeoutsUs: readonly Micros[], done: (error?: DnsFault['error']) => void): () => void {
    const { clock } = this.#machine;
    let alarm: Alarm | undefined;

    const attempt = (index: number): void => {
      if (index === timeoutsUs.length) return done('ETIMEOUT');
      if (this.fault === undefined) return done();

      const data = { name: name.slice(0, nameLengthMax).toWellFormed(), ...this.fault };
      this.#machine.issue({ type: 'record', kind: lookUpKind, data });

      // A late answer to the first try still counts while later ones are under way.
      const { error, delayUs = answerUs } = this.fault;
      const leftUs = timeoutsUs.slice(index).reduce((sum, us) => sum + us);
      if (error !== 'ETIMEOUT' && delayUs <= leftUs) alarm = clock.after(delayUs, () => done(error));
      else alarm = clock.after(timeoutsUs[index]!, () => attempt(index + 1));
    };
    attempt(0);
    return () => clock.cancel(alarm);
  }
}
