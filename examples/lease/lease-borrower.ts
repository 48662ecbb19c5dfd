/** The role `lease-borrower` as a scenario names it: one file, one default export. See lease.ts. */
import { leaseBorrower } from './lease.ts';

export default leaseBorrower;
