// A guest with a name, who keeps typing, and signs the list of visits after each connection.
import { WebsocketProvider } from 'y-websocket';
import { Doc } from 'yjs';

const { TWIN, SERVER = 'server-00', PORT = 1234 } = process.env;
const doc = new Doc();
const provider = new WebsocketProvider(`ws://${SERVER}:${PORT}`, 'notes', doc, { disableBc: true });
const { awareness } = provider;
awareness.setLocalState({ name: 'ada' });
provider.on('sync', (isSynced) => isSynced && doc.getArray('visits').push([doc.clientID]));
setInterval(() => doc.getText().insert(0, 'a'), 200);

// The workaround advances the clock of the guest's presence.
if (TWIN !== undefined) {
  provider.on('status', ({ status }) => status === 'connected' && awareness.setLocalState(awareness.getLocalState()));
}
