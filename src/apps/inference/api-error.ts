/** The refusals of the endpoint, with the statuses and the error object of OpenAI's API. */

const statuses = {
  invalid_json: 400,
  invalid_value: 400,
  missing_required_parameter: 400,
  unsupported_parameter: 400,
  context_length_exceeded: 400,
  invalid_api_key: 401,
  foreign_origin: 403,
  model_not_found: 404,
  unknown_url: 404,
  method_not_allowed: 405,
  request_too_large: 413,
  unsupported_media_type: 415,
  foreign_host: 421,
  rate_limit_exceeded: 429,
  internal_error: 500,
  model_unavailable: 503,
  quota_exceeded: 409,
  backpressure: 503,
} as const;

export type ErrorCode = keyof typeof statuses;

export class ApiError extends Error {
  static override readonly name = 'ApiError';
  override readonly name = 'ApiError';
  readonly code: ErrorCode;
  /** The parameter of the request that is at fault. */
  readonly param: string | null;

  constructor(code: ErrorCode, message: string, param: string | null = null) {
    super(message);
    this.code = code;
    this.param = param;
  }

  get status(): number {
    return statuses[this.code];
  }

  toJSON(): object {
    const { status, message, param, code } = this;
    const type = status >= 500 ? 'server_error' : status === 429 ? 'rate_limit_error' : 'invalid_request_error';
    return { error: { message, type, param, code } };
  }
}
