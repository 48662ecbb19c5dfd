// An MQTT broker that keeps its sessions in memory.
import { createServer } from 'node:net';
import { Aedes } from 'aedes';
import { report } from '../../report.mjs';

const { TWIN, ADDRESS = '0.0.0.0', PORT = 1883 } = process.env;
const broker = await Aedes.createBroker();

// The store of sessions compares packets by `brokerId` and `brokerCounter`. A PUBREL has neither, so a second one is taken
// for the first, and does not replace its own PUBLISH. That stays queued, and is sent again on the next connection.
if (TWIN !== undefined) {
  const { persistence } = broker;
  const update = persistence.outgoingUpdate.bind(persistence);
  persistence.outgoingUpdate = (client, packet) => update(client, { brokerCounter: -packet.messageId, ...packet });
}

const server = createServer(broker.handle);
server.listen(Number(PORT), ADDRESS, () => report('listening', { port: server.address().port }));
