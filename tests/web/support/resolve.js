// A module hook. The page's generated.js exists only in the program, so Node gets the copy.

const COPY = new URL("../generated.js", import.meta.url).href;

export const resolve = (specifier, context, next) =>
  next(specifier === "../generated.js" ? COPY : specifier, context);
