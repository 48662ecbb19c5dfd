/** The role `counter-client` as a scenario names it: one file, one default export. See counter.ts. */
import { counterClient } from './counter.ts';

export default counterClient;
