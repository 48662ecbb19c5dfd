// Calls ten times a second. When a call is answered, each earlier one must have been answered or have failed.
import assert from 'node:assert';
import { report } from '../../report.mjs';

const { TWIN, SERVER = 'server-00', PORT = 3000 } = process.env;
const { io } = await (TWIN === undefined ? import('socket.io-client-4.7.4') : import('socket.io-client'));
const socket = io(`http://${SERVER}:${PORT}`, { transports: ['websocket'] });
const open = new Set();
let [calls, connections] = [0, 0];
socket.on('connect', () => (connections += 1));

async function call(number) {
  open.add(number);
  const failure = await socket.emitWithAck('call').catch((error) => error);
  open.delete(number);
  if (failure !== undefined) return;
  const forgotten = [...open].filter((other) => other < number);
  assert(forgotten.length === 0, `calls ${forgotten} were neither answered nor rejected`);
  report(connections === 1 ? 'ready' : 'recovered');
}

setInterval(() => call((calls += 1)), 100);
