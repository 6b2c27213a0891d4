run(lambda do |env|
  body = env["rack.input"].read
  sleep env["QUERY_STRING"].to_f
  [200, { "x-version" => ENV["VERSION"] }, [body.empty? ? "up" : body]]
end)
