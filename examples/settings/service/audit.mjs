// Prints a line of JSON for each request, which a run takes as an observation.
import { createServer } from 'node:http';

createServer((request, response) => {
  console.log(JSON.stringify({ kind: 'audited', note: request.url.slice(1) }));
  response.end();
}).listen(4000);
