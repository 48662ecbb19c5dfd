/** The role `lease-keeper` as a scenario names it: one file, one default export. See lease.ts. */
import { leaseKeeper } from './lease.ts';

export default leaseKeeper;
