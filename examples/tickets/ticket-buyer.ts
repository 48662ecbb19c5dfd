/** The role `ticket-buyer` as a scenario names it: one file, one default export. See tickets.ts. */
import { ticketBuyer } from './tickets.ts';

export default ticketBuyer;
