/** Node's jobs of cryptography. Each is done at once; only its callback or promise waits for the loop. */
import { lentClass } from '../../runtime/binding.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { native, refuseStoredKeys } from './native.ts';

/** Checks a job's arguments, which throws, and gives its work, whose error becomes the job's outcome. */
export type Plan = (given: unknown[], isWeb: boolean) => () => unknown;

type Outcome = [error: unknown, result: unknown];

/** The plan of a real job that draws nothing. */
export function nativePlan(name: `${string}Job`): Plan {
  return (given) => {
    const job = new (native()[name]!)(native()['kCryptoJobSync']!, ...given);
    return () => {
      const [error, result] = job.run();
      if (error !== undefined) throw error;
      return result;
    };
  };
}

function outcomeOf(work: () => unknown): Outcome {
  try {
    return [undefined, work()];
  } catch (error) {
    return [error, undefined];
  }
}

function promiseOf({ library, loop, realm }: Runtime, [cause, result]: Outcome): unknown {
  const { promise, resolve, reject } = library.primordials.Promise.withResolvers();
  loop.post(() => {
    if (cause === undefined) return resolve(result);
    const Exception = library.binding<typeof globalThis>('messaging').DOMException;
    const options = realm.adopt({ name: 'OperationError', cause });
    reject(Reflect.construct(Exception, ['The operation failed for an operation-specific reason', options]));
  });
  return promise;
}

export function jobClass(runtime: Runtime, plan: Plan): unknown {
  class Job {
    declare ondone: (...outcome: Outcome) => void;
    readonly #mode: number;
    readonly #work: () => unknown;

    constructor(mode: number, ...given: unknown[]) {
      refuseStoredKeys(runtime, given);
      this.#mode = mode;
      this.#work = plan(given, mode === native()['kCryptoJobWebCrypto']);
    }

    run(): unknown {
      const outcome = runtime.realm.adopt(outcomeOf(this.#work));
      if (this.#mode === native()['kCryptoJobSync']) return outcome;
      if (this.#mode === native()['kCryptoJobWebCrypto']) return promiseOf(runtime, outcome);
      return runtime.loop.post(() => this.ondone(outcome[0], outcome[1]));
    }
  }
  return lentClass(runtime, Job);
}
