/** A market of rules 5 with a job whose state is as large as a test wants, and the moves of a dispute about it. */

import type { Call } from '../../../../src/protocols/market/calls.ts';
import { nextPartOf } from '../../../../src/protocols/market/jobs/duties.ts';
import { assembled } from '../../../../src/protocols/market/vm/assembler.ts';
import { encodeTensors } from '../../../../src/protocols/market/vm/tensor-bytes.ts';
import { witnessOf } from '../../../../src/protocols/market/work-proof/referee.ts';
import { stateDigest, termsOf } from '../../../../src/protocols/market/work-proof/terms.ts';
import { work as surrogate, type TestMarket } from '../test-market.ts';

/** A step adds 1 to every weight. The batches are those of the market's consent. */
const work = { ...surrogate, code: assembled('pop\npop\npush 1\nadd\ncast i16\n'), stepGas: 4_000_000 };

/** A dispute about a job of one step, whose state has `rows` × 1,000 weights of 16 bits. */
export class LargeDispute {
  readonly market: TestMarket;
  readonly job: string;
  readonly bytes: Uint8Array;

  /** The worker claims that the step adds `added`. */
  constructor(market: TestMarket, rows: number, added: number, about: 'lease' | 'delivery' = 'lease') {
    this.market = market;
    const stateOf = (weight: number) =>
      encodeTensors([{ shape: [rows, 1_000], values: new Int16Array(rows * 1_000).fill(weight) }]);
    const history = [stateOf(0), stateOf(added)];
    const funded = market.funded({ terms: termsOf(work), artifact: stateDigest(history[0]!), steps: 1 });
    this.job = market.revealed(history, market.committed(history, market.assigned(funded)));
    this.bytes = about === 'lease' ? witnessOf(work, history[0]!, 0) : history[1]!;
    market.call('sponsor', { type: 'dispute', job: this.job, lease: 1, about });
  }

  get nextPart(): Call {
    return nextPartOf(this.market.job(this.job), this.bytes);
  }

  /** The worker sends a part in each block, until the dispute has ended or the ledger refuses one. Returns the refusal. */
  upload(): string | undefined {
    while (this.market.job(this.job).dispute !== null) {
      const refusal = this.market.refuses('wen', this.nextPart);
      if (refusal !== undefined) return refusal;
      this.market.call('wen', this.nextPart);
    }
    return undefined;
  }
}
