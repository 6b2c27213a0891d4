# Serves the working directory with nginx. nginx reads no variables, so each process needs a configuration of its own.
cat >"$PORT.conf" <<END
daemon off; user $(id -nu) $(id -ng); pid $PORT.pid; error_log stderr; events {}
http {
  access_log off;
  client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
  server {
    listen $HOST:$PORT; root .;
    add_header X-Version $VERSION; add_header X-Process $$;
    location /up { return 200 up; }
  }
}
END
exec nginx -p "$PWD" -c "$PORT.conf"
