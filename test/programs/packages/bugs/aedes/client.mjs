// Subscribes with QoS 2 and a session that outlasts its connections. No number may arrive twice.
import assert from 'node:assert';
import mqtt from 'mqtt';
import { report } from '../../report.mjs';

const { SERVER = 'server-00', PORT = 1883 } = process.env;
const client = mqtt.connect(`mqtt://${SERVER}:${PORT}`, { clientId: 'subscriber', clean: false });
client.on('error', ({ message }) => console.error(message));
client.subscribe('numbers', { qos: 2 });

const received = new Set();
let [connections, sinceConnect] = [0, 0];
client.on('connect', () => {
  connections += 1;
  sinceConnect = 0;
});
client.on('message', (_topic, payload) => {
  const number = Number(payload);
  assert(!received.has(number), `the message ${number} was delivered twice`);
  received.add(number);
  sinceConnect += 1;
  if (sinceConnect === 30) report(connections === 1 ? 'ready' : 'recovered');
});
