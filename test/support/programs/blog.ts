/** A small service with users, and a scenario for it. `MODE` lists its peculiarities and planted bugs. */

/** The service. Sessions are in memory, and all else is in files. */
export const blog = `
  import { randomUUID } from 'node:crypto';
  import fs from 'node:fs';
  import { createServer } from 'node:http';
  import { setTimeout as sleep } from 'node:timers/promises';

  const is = (mode) => process.env.MODE.split(' ').includes(mode);
  const isRestarted = fs.existsSync('data');
  const data = isRestarted && !is('forgetful') ? JSON.parse(fs.readFileSync('data')) : { users: {}, posts: {}, tags: [], last: 0 };
  const save = () => (fs.writeFileSync('next', JSON.stringify(data)), fs.renameSync('next', 'data'));
  const sessions = new Map();
  const earlierUsers = Object.keys(data.users);
  let hits = [];
  save();

  function open(user, response) {
    const token = randomUUID();
    sessions.set(token, { user, until: Date.now() + (is('expiring') ? 1500 : 1e9) });
    if (is('cookie')) response.setHeader('set-cookie', ['sid=' + token + '; Path=/; Secure', 'theme=dark']);
    return [200, { user: { token } }];
  }

  async function serve({ method, url, headers }, body, response) {
    hits = hits.filter((at) => at > Date.now() - 60000);
    if ((is('limited') && hits.length >= 30) || (is('throttled') && isRestarted)) return [429];
    hits.push(Date.now());
    if (url === '/users') {
      if (is('closed') && isRestarted) return [500];
      if (body.name in data.users) return [409];
      console.log('signed up ' + body.name);
      if (is('half-user')) (data.users[body.name] = null), save(), await sleep(1500);
      data.users[body.name] = body.password;
      if (is('slow-sign-up')) save(), await sleep(1500);
      return open(body.name, response);
    }
    if (url === '/login') {
      if (method === 'GET') return [200, 'a form'];
      if (is('broken-accounts') && earlierUsers.includes(body.name)) return [500];
      if (is('rude') && !(body.name in data.users)) return [500];
      console.log('logs in ' + body.name);
      return data.users[body.name] === body.password ? open(body.name, response) : [401, 'wrong login'];
    }
    const token = is('cookie') ? /sid=([\\w-]+)/.exec(headers.cookie)?.[1] : headers.authorization?.slice(7);
    const { user, until = 0 } = sessions.get(token) ?? {};
    if (until < Date.now()) return response.setHeader('location', '/login'), [is('redirecting') ? 302 : is('rude') ? 500 : 401];

    const [, kind, id, part, comment] = url.split('/');
    if (kind === 'tags') return data.tags.includes(body.name) ? [is('rude') ? 500 : 409] : [201, data.tags.push(body.name)];
    if (kind === 'tickets') return (data.sold = (data.sold ?? 0) + 1) > 2 ? [409] : [201];
    if (kind === 'admin') return [403, 'only for admins'];
    if (kind !== 'posts') return [404];
    if (id === undefined && method === 'GET') {
      if (isRestarted && is('one-victim') && user === 'userc3') return [500];
      if (isRestarted && is('unmounted')) return [404];
      return [200, Object.values(data.posts).map(({ id, author }) => ({ id, author: author.toString() }))];
    }
    if (id === undefined) {
      const post = { id: ++data.last, comments: [] };
      if (is('orphan')) (data.posts[post.id] = post), save();
      await sleep(200);
      data.posts[post.id] = Object.assign(post, { author: user });
      return [201, { post }];
    }
    const post = data.posts[id];
    if (post === undefined) return [410];
    if (method === 'GET') return [200, post];
    if (post.author !== user) return [403];
    if (part === 'review') return post.state === undefined ? [200, (post.state = 'reviewed')] : [409];
    if (part === 'release') return post.state === 'reviewed' ? [200, (post.state = 'released')] : [409];
    if (comment !== undefined) return [post.comments.includes(Number(comment)) ? 200 : 400];
    if (part === 'comments') return post.comments.push(++data.last), [201, { id: data.last }];
    return [200, delete data.posts[id]];
  }

  createServer(async (request, response) => {
    const body = JSON.parse(Buffer.concat(await request.toArray()).toString() || '{}');
    const [status, value = {}] = await serve(request, body, response).catch(({ message }) => [500, message]);
    save();
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(value));
  }).listen(3000);`;

const body = { name: '{caller}', password: 'a-test-password' };

/** The key `http` for the service. */
export const blogHttp = {
  port: 3000,
  headers: { authorization: 'Bearer {token}' },
  signUp: { request: 'POST /users', body, keep: { token: 'user.token' } },
  logIn: { request: 'POST /login', body, keep: { token: 'user.token' } },
  operations: {
    post: { request: 'POST /posts', body: { title: '{title}' }, keep: { post: 'post.id' } },
    list: 'GET /posts',
    read: 'GET /posts/{post}',
    remove: 'DELETE /posts/{post}',
    comment: { request: 'POST /posts/{post}/comments', keep: { comment: 'id' } },
    edit: 'PUT /posts/{post}/comments/{comment}',
  },
};

/** A scenario in which four callers use the service. */
export const blogScenario = (mode: string, words: object = {}, http: object = blogHttp): Record<string, unknown> => ({
  name: 'blog',
  roles: { api: { program: './blog.mjs', env: { MODE: mode }, http } },
  nodes: { api: 1 },
  workload: { every: '150ms', until: '5s' },
  expect: [{ eventually: 'recovers' }],
  ...words,
});
