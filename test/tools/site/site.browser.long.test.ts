/** `npm run site`, from the command to a search in Chromium. */

import { spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { preview } from 'vite';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { searchTerms } from '../../../tools/site/search-terms.ts';
import { readPages } from '../../docs/pages.ts';
import { chromiumPath, launchChromium, openPage } from '../../report/chromium.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { writeSmallManual } from './small-manual.ts';

function buildSite(root: string, ...flags: string[]) {
  const main = join(repositoryRoot, 'tools', 'site', 'main.ts');
  return spawnSync(process.execPath, [main, ...flags], { cwd: root, encoding: 'utf8' });
}

/** The real manual is built into its subfolder `manual`, to show that the site works below any path. */
let served: string;

beforeAll(() => {
  served = mkdtempSync(join(tmpdir(), 'orrery-site-'));
  const { status, stderr } = buildSite(repositoryRoot, '--out', join(served, 'manual'));
  if (status !== 0) throw new Error(stderr);
});

afterAll(() => rmSync(served, { recursive: true, force: true }));

test('every page is built, every link finds its file and anchor, and nothing is loaded from another host', () => {
  const paths = globSync('**/*.html', { cwd: served }).map((path) => join(served, path));
  const pages = new Map(paths.map((path) => [path, readFileSync(path, 'utf8')]));
  expect(pages.size).toBeGreaterThan(readPages(repositoryRoot).size);
  const broken: string[] = [];
  for (const [page, html] of pages) {
    for (const [, tag, url] of html.matchAll(/<(\w+) [^>]*?\b(?:href|src|srcset)="(?!data:)([^"]*)"/gu)) {
      if (tag === 'a' && /^https?:/u.test(url)) continue;
      const [path, anchor] = url.split('#').map(decodeURIComponent);
      const target = path === '' ? page : join(dirname(page), path);
      const isFound = anchor === undefined ? existsSync(target) : pages.get(target)?.includes(` id="${anchor}"`);
      if (!isFound) broken.push(`${page}: ${url}`);
    }
  }
  expect(broken).toEqual([]);
});

/** Serves the site, and opens a window as narrow as a phone. */
async function openSite() {
  const server = await preview({
    configFile: false,
    build: { outDir: served },
    preview: { host: '127.0.0.1', port: 0 },
  });
  onTestFinished(() => server.close());
  const browser = await launchChromium(chromiumPath!);
  onTestFinished(() => browser.close());
  const site = `${server.resolvedUrls!.local[0]}manual/`;
  const page = await openPage(browser, { viewport: { width: 390, height: 800 } });
  return { site, page };
}

const lacksChromium = chromiumPath === undefined;

test.skipIf(lacksChromium)('a reader searches, and follows the result (needs Chromium)', async () => {
  const { site, page } = await openSite();
  const problems: string[] = [];
  page.on('pageerror', ({ message }) => problems.push(message));
  page.on('request', (request) => {
    if (!request.url().startsWith(site)) problems.push(request.url());
  });

  await page.goto(`${site}docs/reference/scenarios.html`);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
  await page.getByRole('button', { name: 'search' }).click();
  await page.locator('pagefind-modal input').fill('secure aggregation');
  await page.locator('pagefind-modal a[href$="/learning/secure-aggregation.html"]').first().click();
  await page.waitForURL(`${site}docs/learning/secure-aggregation.html`);
  expect(await page.locator('h1').textContent()).toMatch(/^Secure aggregation/u);

  await page.getByRole('button', { name: 'Menu' }).click();
  await page.locator('#site-menu').getByRole('link', { name: 'Glossary' }).click();
  await page.waitForURL(`${site}docs/index.html#glossary`);
  expect(problems).toEqual([]);
});

test.skipIf(lacksChromium)('a term of the field has its page among three results (needs Chromium)', async () => {
  const { site, page } = await openSite();
  await page.goto(site);
  const missed: string[] = [];
  for (const [term, path] of searchTerms) {
    // The script is a string, because vitest would rewrite the import in a function.
    const urls = await page.evaluate<string[]>(`import('${site}pagefind/pagefind.js')
      .then((pagefind) => pagefind.search('${term}'))
      .then(({ results }) => Promise.all(results.slice(0, 3).map(async (result) => (await result.data()).url)))`);
    const address = path.replace('README.md', '').replace('.md', '.html');
    if (!urls.some((url) => url.endsWith(address))) missed.push(`${term}: ${urls.join(' ')}`);
  }
  expect(missed).toEqual([]);
});

test.skipIf(lacksChromium)('a phone shows the whole meaning of each key (needs Chromium)', async () => {
  const { site, page } = await openSite();
  await page.goto(`${site}docs/reference/scenarios.html`);
  const rightEdges = await page
    .locator('td[data-label="meaning"]')
    .evaluateAll((cells) => cells.map((cell) => cell.getBoundingClientRect().right));
  expect(rightEdges.length).toBeGreaterThan(100);
  expect(Math.max(...rightEdges)).toBeLessThanOrEqual(390);
});

test.each(['missing.md', 'guide.md#missing'])('a link to %s fails the build, which writes nothing', (target) => {
  const root = writeSmallManual({ 'docs/guide.md': `# Guide\n\n[Planted](${target})\n` });
  const { status, stderr } = buildSite(root);
  expect(stderr).toContain(`${join('docs', 'guide.md')}: ${join('docs', target)}`);
  expect(status).toBe(1);
  expect(existsSync(join(root, 'site'))).toBe(false);
});

test("text stays text, and headings have GitHub's anchors", () => {
  const guide = `# Guide

A Set<T> of {{ name }} and {% raw %} in README.md, with [a scenario](../a.yaml).

<script>alert(1)</script>

## 1. What \`--dry-run\` & ε do

## Limits

## Limits
`;
  const root = writeSmallManual({ 'docs/guide.md': guide, 'a.yaml': '# <b>{{ c }}' });
  expect(buildSite(root)).toMatchObject({ status: 0, stderr: '' });
  const html = readFileSync(join(root, 'site', 'docs', 'guide.html'), 'utf8');
  expect(html).toContain('A Set&lt;T&gt; of {{ name }} and {% raw %} in README.md, with <a href="../a.yaml.html">');
  expect(html).toContain('&lt;script&gt;alert(1)');
  expect(html.match(/(?<=<h2 id=")[^"]*/gu)).toEqual(['1-what---dry-run--ε-do', 'limits', 'limits-1']);
  expect(readFileSync(join(root, 'site', 'a.yaml.html'), 'utf8')).toContain('# &lt;b&gt;{{ c }}');
});
