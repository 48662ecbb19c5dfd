/** The role `ring-member` as a scenario names it: one file, one default export. See ring.ts. */
import { ringMember } from './ring.ts';

export default ringMember;
