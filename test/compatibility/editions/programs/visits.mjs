/** A service that counts each caller's visits in a cookie. */
import { createServer } from 'node:http';

createServer((request, response) => {
  const visits = Number(request.headers.cookie?.split('=')[1] ?? 0) + 1;
  response.writeHead(200, { 'content-type': 'application/json', 'set-cookie': `visits=${visits}` });
  response.end(String(visits));
}).listen(3000);
