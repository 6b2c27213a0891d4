# Runs Debian's Tomcat with one page, through Tomcat's own start script.
export CATALINA_HOME=/usr/share/tomcat10 CATALINA_BASE=$PWD/tomcat-$PORT
mkdir -p "$CATALINA_BASE/conf" "$CATALINA_BASE/temp" "$CATALINA_BASE/webapps/ROOT/WEB-INF"
cd "$CATALINA_BASE"
cat >conf/server.xml <<END
<Server port="-1"><Service name="shop">
  <Connector address="$HOST" port="$PORT"/>
  <Engine name="shop" defaultHost="localhost"><Host name="localhost" appBase="webapps"/></Engine>
</Service></Server>
END
cat >webapps/ROOT/WEB-INF/web.xml <<END
<web-app>
  <servlet><servlet-name>shop</servlet-name><jsp-file>/shop.jsp</jsp-file></servlet>
  <servlet-mapping><servlet-name>shop</servlet-name><url-pattern>/up</url-pattern></servlet-mapping>
</web-app>
END
printf %s '<%@ page session="false" %><%
  String body = new String(request.getInputStream().readAllBytes());
  if (request.getQueryString() != null) Thread.sleep(1000 * Long.parseLong(request.getQueryString()));
  response.setHeader("X-Version", System.getenv("VERSION"));
  out.print(body.isEmpty() ? "up" : body);
%>' >webapps/ROOT/shop.jsp
$CATALINA_HOME/bin/catalina.sh run
