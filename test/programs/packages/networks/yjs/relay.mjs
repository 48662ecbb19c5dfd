// The server of y-websocket. It keeps documents in memory only.
import { WebSocketServer } from 'ws';
import { setupWSConnection } from 'y-websocket-2.1.0/bin/utils';

new WebSocketServer({ port: 1234 }).on('connection', setupWSConnection);
