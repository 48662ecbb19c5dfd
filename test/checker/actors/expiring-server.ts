/**
 * A register that forgets: what it was told is gone half a second later, and gone when it restarts.
 * Its roles stand in one file, so that a counterexample can be run as a scenario.
 */
import { registerProtocol, type Held, type RegisterRequest } from '../../../examples/register-client.ts';
import { act, defineRole, roleSetup, save, send, type RoleEvent } from '../../../src/authoring/actors/define.ts';
import { uniform } from '../../../src/kernel/draws.ts';

type Context = { readonly held: Held; readonly saves: boolean; readonly drawn: boolean };
type Event = RoleEvent<RegisterRequest>;

const write = act<Context, Event>(({ context, event }) => {
  if (event.type !== 'Put') return {};
  const answer = send(event.from, { kind: 'PutDone', request: event.message.request });
  // Whoever answers before `saved` promises what a crash may take back.
  return {
    context: { held: event.message.value },
    commands: context.saves ? [save('held', event.message.value), answer] : [answer],
  };
});
const read = act<Context, Event>(({ context, event }) => {
  if (event.type !== 'Get') return {};
  return { commands: [send(event.from, { kind: 'GetDone', request: event.message.request, value: context.held })] };
});
const recall = act<Context, Event>(({ event }) =>
  event.type === 'restored' ? { context: { held: (event.records['held'] ?? null) as Held } } : {},
);
const forget = act<Context, Event>(() => ({ context: { held: null } }));

const expiry = ({ context, event }: { context: Context; event: Event }) =>
  context.drawn ? 500 + 500 * uniform(event.dice, 'expiry') : 500;

const server = (name: string, { saves = false, expires = false, drawn = false }) =>
  defineRole({
    name,
    about: 'Forgets.',
    protocols: [registerProtocol],
    knows: [],
    tasks: [],
    machine: roleSetup<Context, Event>()
      .extend({ delays: { expiry } })
      .createMachine({
        context: { held: null, saves, drawn },
        initial: 'serving',
        on: { restored: { actions: recall }, Get: { actions: read } },
        states: {
          serving: { on: { Put: expires ? { target: 'holding', actions: write } : { actions: write } } },
          holding: { after: { expiry: { target: 'serving', actions: forget } } },
        },
      }),
  });

/** Forgets after half a second. */
export const expiringServer = server('expiring-server', { expires: true });
/** Keeps everything in memory. */
export const forgetfulServer = server('forgetful-server', {});
/** Saves, and answers before it has saved. */
export const hastyServer = server('hasty-server', { saves: true });
/** Forgets after half a second to a second, as chance has it. */
export const drawnExpiryServer = server('drawn-expiry-server', { expires: true, drawn: true });
