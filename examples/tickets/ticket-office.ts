/** The role `ticket-office` as a scenario names it: one file, one default export. See tickets.ts. */
import { ticketOffice } from './tickets.ts';

export default ticketOffice;
