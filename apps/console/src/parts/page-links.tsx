import { hrefWith, route } from "../live/route.ts";

/**
 * The links below one page of a list. They are missing if the list has only one page.
 * @param name - the query parameter that stores where the page starts.
 */
export function PageLinks({ next, name = "after" }: { next: string | null | undefined; name?: string }) {
  const after = route.value.query[name];
  if (!after && !next) return null;
  return (
    <div class="part row between">
      <span>{after && <a href={hrefWith({ [name]: "" })}>First page</a>}</span>
      {next && <a href={hrefWith({ [name]: next })}>Next page</a>}
    </div>
  );
}
