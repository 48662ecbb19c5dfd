/**
 * The registers of examples/ against Stateright 0.31.0, whose own tests assert these counts for the
 * same models: histories part of the state, unordered non-duplicating network, no reduction.
 */
import { describe, expect, it } from 'vitest';
import abd from '../../../examples/abd.ts';
import paxos from '../../../examples/paxos.ts';
import singleCopyRegister from '../../../examples/single-copy-register.ts';
import { actionsOf, exploreModel } from './explored.ts';

const promise = 'the register is linearizable';
const witness = 'somebody got what somebody put';

describe('a register', () => {
  it('of one server with one copy has 93 states and is linearizable', () => {
    const explored = exploreModel(singleCopyRegister.build({ servers: 1, clients: 2 }));
    expect([explored.end, explored.unique]).toEqual(['complete', 93]);
    expect(explored.found.has(promise)).toBe(false);
    expect(actionsOf(explored, witness)).toHaveLength(4);
  });

  it('of two servers with a copy each is not: the shortest way is a put here and a get there', () => {
    const explored = exploreModel(singleCopyRegister.build({ servers: 2, clients: 2 }));
    expect(explored.end).toBe('violation');
    expect(actionsOf(explored, promise).map((action) => action.replace(/ .*: (\w+).*/u, ' $1'))).toEqual([
      'register-client-00 Put',
      'single-copy-server-00 PutDone',
      'register-client-00 Get',
      'single-copy-server-01 GetDone',
    ]);
  });

  it('by ABD, two servers and two clients, has 544 states', () => {
    const explored = exploreModel(abd.build({ servers: 2, clients: 2 }));
    expect([explored.end, explored.unique]).toEqual(['complete', 544]);
    // Stateright sees the value in flight after eleven deliveries; here the client has it, one delivery later.
    expect(actionsOf(explored, witness)).toHaveLength(12);
    expect([...explored.found.keys()]).toEqual([witness]);
  });

  it('by Paxos, three servers and two clients, has 16,668 states, met 32,971 times', () => {
    const explored = exploreModel(paxos.build({ servers: 3, clients: 2 }));
    expect([explored.end, explored.unique, explored.generated]).toEqual(['complete', 16_668, 32_971]);
    expect(actionsOf(explored, witness)).toHaveLength(9);
    expect(exploreModel(paxos.build({ servers: 3, clients: 2 }), { depthFirst: true }).unique).toBe(16_668);
    expect([...explored.found.keys()]).toEqual([witness]);
  });
});
