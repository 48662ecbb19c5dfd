// Answers /N with N bytes, and closes the connection.
import { createServer } from 'node:http';
import { report } from '../../report.mjs';

const { ADDRESS = '0.0.0.0', PORT = 3000 } = process.env;
const server = createServer(({ url }, response) => {
  response.setHeader('connection', 'close').end(Buffer.alloc(Number(url.slice(1))));
});
server.listen(Number(PORT), ADDRESS, () => report('listening', { port: server.address().port }));
