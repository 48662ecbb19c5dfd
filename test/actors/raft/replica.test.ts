/** A role that replicates a state machine: the offices of examples/tickets, one at a time. */
import { describe, expect, it } from 'vitest';
import { ticketOffice } from '../../../examples/tickets/tickets.ts';
import { actorHarness } from '../../../src/testing/testing.ts';

const [a, b, c] = ['ticket-office-00', 'ticket-office-01', 'ticket-office-02'] as const;
const buyer = 'ticket-buyer-00';
const wanted = (request: number, life = 0) => ({ kind: 'TicketWanted', buyer, life, request });
const sold = (request: number, ticket: number, life = 0) => ({
  to: buyer,
  message: { kind: 'TicketSold', life, request, ticket },
});

type Office = ReturnType<typeof actorHarness>;

/** Acknowledges every save, and gives all that was sent meanwhile. */
function settled(office: Office) {
  const sent = [...office.sent];
  while (office.waiting.saves.length > 0) sent.push(...office.saved().sent);
  return sent;
}

/** The only office of its town, as leader. */
function onlyOffice(): Office {
  const office = actorHarness(ticketOffice, { nodes: { 'ticket-office': 1, 'ticket-buyer': 1 } });
  settled(office.fire('electionWait'));
  return office;
}

describe('an office that stands alone', () => {
  it('sells once what is asked for twice', () => {
    const office = onlyOffice();
    expect(settled(office.hear(buyer, wanted(1)))).toEqual([sold(1, 1)]);
    expect(settled(office.hear(buyer, wanted(1)))).toEqual([sold(1, 1)]);
    expect(settled(office.hear(buyer, wanted(2)))).toEqual([sold(2, 2)]);
  });

  it('says nothing before its disk has kept the sale', () => {
    expect(onlyOffice().hear(buyer, wanted(1)).sent).toEqual([]);
  });

  it('goes on after a crash from its checkpoint, which is longer than a record', () => {
    const office = onlyOffice();
    for (let life = 1; life <= 100; life += 1) settled(office.hear(buyer, wanted(1, life)));
    expect(Object.keys(office.stored).filter((key) => key.startsWith('checkpoint-')).length).toBeGreaterThan(2);
    settled(office.restart());
    settled(office.fire('electionWait'));
    expect(settled(office.hear(buyer, wanted(1, 50)))).toEqual([sold(1, 50, 50)]);
    expect(settled(office.hear(buyer, wanted(1, 101)))).toEqual([sold(1, 101, 101)]);
  });

  it('tries a save again that its disk refused', () => {
    const office = onlyOffice().hear(buyer, wanted(1)).saveFailed();
    expect(settled(office.fire('saveAgain'))).toEqual([sold(1, 1)]);
  });
});

describe('one office of three', () => {
  const heartbeat = {
    kind: 'EntriesAppended',
    term: 1,
    sequence: 1,
    previousIndex: 0,
    previousTerm: 0,
    entries: [],
    commitIndex: 0,
    crashVector: [0, 0, 0],
  };

  it('hands a buyer on to its leader, and nobody on whom another office has handed on', () => {
    const office = actorHarness(ticketOffice, { self: a, nodes: { 'ticket-office': 3, 'ticket-buyer': 1 } });
    expect(office.hear(buyer, wanted(1)).sent).toEqual([]);
    settled(office.hear(b, heartbeat));
    expect(office.hear(buyer, wanted(1)).sent).toEqual([{ to: b, message: wanted(1) }]);
    expect(office.hear(c, wanted(1)).sent).toEqual([]);
  });
});
