/** The role `counter` as a scenario names it: one file, one default export. See counter.ts. */
import { counter } from './counter.ts';

export default counter;
