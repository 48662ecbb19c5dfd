/**
 * A register of which every server has its own copy: right with one server, wrong with two.
 *
 * A server writes what it is told to and answers at once. With one server that is linearizable. With
 * two a client that put at one of them and gets from the other is told that the register is empty:
 * `orrery check examples/single-copy-register.ts --set servers=2` finds it in four deliveries.
 * The model and its counts are those of Stateright 0.31.0, examples/single-copy-register.rs.
 */
import { act, defineRole, roleSetup, send, type RoleEvent } from 'orrery';
import { actorModel, defineModel, nodesOf } from 'orrery/checker';
import {
  registerClient,
  registerProperties,
  registerProtocol,
  type Held,
  type RegisterRequest,
} from './register-client.ts';

interface ServerContext {
  readonly held: Held;
}

type ServerEvent = RoleEvent<RegisterRequest>;

const write = act<ServerContext, ServerEvent>(({ event }) => {
  if (event.type !== 'Put') return {};
  const { request, value } = event.message;
  return { context: { held: value }, commands: [send(event.from, { kind: 'PutDone', request })] };
});

const read = act<ServerContext, ServerEvent>(({ context, event }) => {
  if (event.type !== 'Get') return {};
  const { request } = event.message;
  return { commands: [send(event.from, { kind: 'GetDone', request, value: context.held })] };
});

export const singleCopyServer = defineRole({
  name: 'single-copy-server',
  about: 'Holds a copy of its own and tells no other server.',
  protocols: [registerProtocol],
  knows: [],
  tasks: [],
  machine: roleSetup<ServerContext, ServerEvent>().createMachine({
    id: 'single-copy-server',
    context: { held: null },
    initial: 'serving',
    states: { serving: { on: { Put: { actions: write }, Get: { actions: read } } } },
  }),
});

export const client = registerClient(singleCopyServer.name);

export default defineModel({
  name: 'single-copy-register',
  about: 'Clients put and get at servers that do not talk to each other.',
  parameters: {
    servers: { about: 'how many servers there are', default: 1, min: 1, max: 5 },
    clients: { about: 'how many clients put and get', default: 2, min: 1, max: 4 },
  },
  build: ({ servers, clients }) =>
    actorModel({
      nodes: nodesOf([
        { role: singleCopyServer, count: servers },
        { role: client, count: clients },
      ]),
      network: 'unordered',
      properties: registerProperties,
      scenario: { name: 'single-copy-register', sometimes: 'somebody got what somebody put' },
    }),
});
