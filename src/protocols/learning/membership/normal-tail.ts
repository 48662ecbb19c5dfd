/** The upper tail Q of the standard normal distribution, on the scale of a failure detector's suspicion. */
import { lnOfUpperTail } from '../../../kernel/numbers/normal-tail.ts';

const ln10 = 2.302585092994046;

/** log10 Q(z) of any finite z. */
export function log10OfUpperTail(z: number): number {
  return lnOfUpperTail(z) / ln10;
}
