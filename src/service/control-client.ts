/** One request to the control server of a live node. */
import http from 'node:http';
import https from 'node:https';

export interface ControlRequest {
  readonly token: string | undefined;
  /** JSON to post; without it the request is a GET. */
  readonly body?: string;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** Keeps connections between requests. */
  readonly agent?: http.Agent | false;
}

/** Maximum size of an answer; those of nodes are far shorter. */
const answerBytesMax = 1_048_576;

/** Uses node:http, because `fetch` refuses ports that browsers block, such as 6000. A `SyntaxError` means that the answer is too large. */
export function askControl(url: URL, asked: ControlRequest): Promise<{ readonly code: number | undefined; readonly text: string }> {
  const { token, body, timeoutMs, signal, agent = false } = asked;
  const headers = {
    ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
    ...(body === undefined ? {} : { 'content-type': 'application/json' }),
  };
  const options = { method: body === undefined ? 'GET' : 'POST', headers, agent, signal };
  return new Promise((done, failed) => {
    const request = (url.protocol === 'https:' ? https : http).request(url, options, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part: string) => {
        text += part;
        if (text.length > answerBytesMax) request.destroy(new SyntaxError('the response is too large'));
      });
      response.on('end', () => done({ code: response.statusCode, text })).on('error', failed);
    });
    const late = setTimeout(() => request.destroy(new Error(`no response within ${timeoutMs / 1_000} s`)), timeoutMs);
    request.on('error', failed).on('close', () => clearTimeout(late)).end(body);
  });
}
