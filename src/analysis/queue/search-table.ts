/**
 * Guided searches in a queue's database: whether each still wants its lanes, and the news that they have sent.
 *
 * The rows are only a mailbox. The coordinator deletes news that it has stored, and its search at the end.
 */
import type { LaneNews } from '../hunt/guided/lane-messages.ts';
import { QueueRefused } from './address.ts';
import type { QueueDatabase } from './database.ts';
import { newsLettersMax, newsText, readNews, type QueuedNews } from './lane-news.ts';
import { prepareSearchTables, resultsSchema } from './tables.ts';

export interface NewsRow {
  readonly id: number;
  readonly lane: number;
  readonly news: QueuedNews;
}

/** Maximum rows per query. */
export const newsRowsMax = 32;

const searches = `${resultsSchema}.searches`;
const laneNews = `${resultsSchema}.lane_news`;

export class SearchTable {
  readonly #database: QueueDatabase;

  constructor(database: QueueDatabase) {
    this.#database = database;
  }

  /** Creates the tables if they are missing, and deletes what killed coordinators left more than a day ago. */
  async prepare(): Promise<void> {
    await prepareSearchTables(this.#database);
    await this.#database.run(`DELETE FROM ${searches} WHERE wanted_until < now() - interval '1 day'`);
  }

  /** Says for how long the lanes of a search are to go on, unless this is called again. */
  async want(search: string, seconds: number): Promise<void> {
    const text = `
      INSERT INTO ${searches} (id, wanted_until) VALUES ($1, now() + $2::int * interval '1 second')
      ON CONFLICT (id) DO UPDATE SET wanted_until = excluded.wanted_until`;
    await this.#database.run(text, [search, seconds]);
  }

  async isWanted(search: string): Promise<boolean> {
    const { rows } = await this.#database.run(`SELECT id FROM ${searches} WHERE id = $1 AND wanted_until > now()`, [
      search,
    ]);
    return rows.length > 0;
  }

  /** Has no effect if the search was removed. */
  async write(search: string, lane: number, news: LaneNews): Promise<void> {
    const text = `
      INSERT INTO ${laneNews} (search, lane, news)
      SELECT id, $2::bigint, $3::text FROM ${searches} WHERE id = $1 FOR KEY SHARE`;
    await this.#database.run(text, [search, lane, newsText(news)]);
  }

  /** The oldest news of a search. Throws `QueueRefused` for a row that cannot be read. */
  read(search: string): Promise<NewsRow[]> {
    return this.#select('search = $1', search);
  }

  /** Like `read`, but only for news with a find, and from all searches whose ids begin with `prefix`. */
  readFinds(prefix: string): Promise<NewsRow[]> {
    return this.#select(`starts_with(search, $1) AND strpos(news, '"find":{') > 0`, prefix);
  }

  async #select(condition: string, value: string): Promise<NewsRow[]> {
    const text = `
      SELECT id, lane, left(news, ${newsLettersMax}) AS news FROM ${laneNews}
      WHERE ${condition} ORDER BY id LIMIT ${newsRowsMax}`;
    const { rows } = await this.#database.run(text, [value]);
    return rows.map((row) => {
      const news = readNews(String(row['news']));
      if (typeof news === 'string') throw new QueueRefused(`${this.#database.address.shown} has a report that ${news}`);
      return { id: Number(row['id']), lane: Number(row['lane']), news };
    });
  }

  async forget(rows: readonly NewsRow[]): Promise<void> {
    if (rows.length === 0) return;
    await this.#database.run(`DELETE FROM ${laneNews} WHERE id = ANY($1::bigint[])`, [rows.map(({ id }) => id)]);
  }

  async remove(search: string): Promise<void> {
    await this.#database.run(`DELETE FROM ${searches} WHERE id = $1`, [search]);
  }
}
